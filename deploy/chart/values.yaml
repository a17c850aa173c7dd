# Steersman's chart. docs/install.md shows how to use it. `helm install` refuses names that are not in this file.

image:
  repository: "" # required: where you pushed the image that deploy/Dockerfile builds
  tag: "" # the chart's version, if empty
  digest: "" # sha256:…, used in place of the tag
  pullPolicy: IfNotPresent
  pullSecrets: [] # names of Secrets

# Who may do what. Required: the text of policy.yaml (--set-file policy=policy.yaml), or the name of a ConfigMap with the key
# policy.yaml. A changed policy counts within about a minute, without a restart.
policy: ""
policyConfigMap: ""

# The name of the Secret with the tokens, which `steersman secret` prints. Its keys are mounted as files:
#   slack-bot-token, slack-app-token   with slackMode: http it is slack-signing-secret in place of the second
#   checkpoint.pem                     made by `steersman init` or `steersman audit key --new checkpoint.pem`
#   database-url                       with PostgreSQL
#   kubeconfig                         with kubeconfig: true; and the files that it names
tokens: steersman

# false: steer the cluster that this runs in, as the only cluster of the policy. true: steer the contexts of a kubeconfig.
kubeconfig: false

database: sqlite # sqlite: one replica with a volume. postgresql: several replicas.
replicas: 2 # with PostgreSQL
volume: # with SQLite
  size: 2Gi
  storageClass: "" # the cluster's default, if empty
  existingClaim: ""

slackMode: socket # http: Slack sends requests to port 3000 of the Service; put an Ingress with TLS in front of it

settings: {} # more settings of .env.example, such as STEERSMAN_COMMAND: /steer

serviceAccount:
  # The name of one. If empty, the chart creates one named like the release. With kubeconfig: true it creates one only if
  # there are annotations, and names it RELEASE-pod.
  existing: ""
  annotations: {} # for a cloud identity, such as eks.amazonaws.com/role-arn

# Added to the pod, in Kubernetes' own format.
extraEnv: [] # such as {name: HTTPS_PROXY, value: "http://proxy.example.com:3128"}
extraEnvFrom: []
extraVolumes: []
extraVolumeMounts: [] # of the bot's container
initContainers: [] # each has the securityContext and the resources of the bot's container, unless it names its own

resources:
  requests: {cpu: 100m, memory: 256Mi}
  limits: {memory: 512Mi}

networkPolicy:
  enabled: false
  ports: [443, 6443, 5432] # TCP ports that Steersman may connect to: Slack, the API servers, PostgreSQL

serviceMonitor: # for the Prometheus Operator
  enabled: false
  labels: {}

alerts: # a PrometheusRule; docs/operations.md says what to do for each alert
  enabled: false
  labels: {}

podLabels: {}
podAnnotations: {}
nodeSelector: {}
tolerations: []
affinity: {}
