"""Why a pod, a rollout or a drain does not get on: the fault, its cause, and what to do."""
