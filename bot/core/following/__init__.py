"""Follow a change from its write to its verdict, and report its progress."""
