"""Find the cluster, the namespace and the app that a parsed line means. This reads from the clusters."""
