"""The chat commands, one file per subject. Every module here is loaded at startup."""

from bot.former_names import install_former_names

install_former_names()
