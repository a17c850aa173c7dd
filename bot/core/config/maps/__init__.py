"""ConfigMaps: who reads them, where one setting is, and how to undo a change."""
