"""Parse a line strictly: one command and its arguments, as its model declares them. Sentences are in `free_text/`."""
