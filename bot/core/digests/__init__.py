"""The digest: a place's health and what happened there since the last digest, in one message."""
