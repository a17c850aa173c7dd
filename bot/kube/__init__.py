"""The only access to Kubernetes: transport, reads, watches and writes, each with an identity as argument.

`clusters.connect` opens it; `credentials.Kubeconfig` and `credentials.InCluster` say how a cluster is reached;
`kubeconfig.list_contexts` lists what a kubeconfig offers.
"""
