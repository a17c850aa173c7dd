"""Configuration: the text of files, ConfigMaps as values, and the plans that change them."""
