"""Read a line that is not written as a command: sentences, synonyms, and lines of kubectl."""
