"""Workloads and their rollouts: status, versions, and the plans that change a pod template."""
