"""Best practices: checks of workloads and what belongs to them, with a score. Pure but for `reading`."""
