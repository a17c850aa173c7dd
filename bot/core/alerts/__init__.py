"""Alerts: observe clusters, keep one incident for each workload or node, and notify the subscribed channels."""
