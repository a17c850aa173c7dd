"""Choose what an undo returns to, ask where that is unclear, and plan it."""
