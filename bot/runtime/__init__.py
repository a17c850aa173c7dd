"""The running service: wiring, workers, the loops of alerts and digests, timers and probes."""
