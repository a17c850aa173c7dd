"""Single properties inside configuration files: find, set, remove, check and restore, byte by byte."""
