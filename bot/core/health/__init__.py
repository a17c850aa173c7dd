"""What is wrong with a cluster: rules over small snapshots of its objects, for digests and alerts."""
