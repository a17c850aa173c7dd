# Manifests that a server refuses: a part of the demo's `myapp`, the field that is wrong, and the server's words.
# tests/demo holds the embedded cluster to them, tests/realcluster a real one.
- at: Deployment spec.template.spec.containers.0.image
  to: ''
  why: "spec.template.spec.containers[0].image: Required value"
- at: Deployment spec.template.spec.containers.0.ports
  to: [{containerPort: 0}]
  why: "spec.template.spec.containers[0].ports[0].containerPort: Required value"
- at: Deployment spec.template.spec.containers.0.resources
  to: {requests: {cpu: '2'}, limits: {cpu: '1'}}
  why: 'spec.template.spec.containers[0].resources.requests: Invalid value: "2": must be less than or equal to cpu limit
    of 1'
- at: Deployment spec.template.spec.containers.0.livenessProbe
  to: {periodSeconds: 3}
  why: "spec.template.spec.containers[0].livenessProbe: Required value: must specify a handler type"
- at: Deployment spec.template.spec.containers.0.env
  to: [{name: A, value: '1', valueFrom: {fieldRef: {fieldPath: metadata.name}}}]
  why: 'spec.template.spec.containers[0].env[0].valueFrom: Invalid value: "": may not be specified when `value` is not empty'
- at: Deployment spec.template.spec.containers.0.volumeMounts
  to: [{name: nope, mountPath: /x}]
  why: 'spec.template.spec.containers[0].volumeMounts[0].name: Not found: "nope"'
- at: Deployment spec.template.spec.containers
  to: []
  why: "spec.template.spec.containers: Required value"
- at: Deployment spec.template.spec.restartPolicy
  to: Never
  why: 'spec.template.spec.restartPolicy: Unsupported value: "Never": supported values: "Always"'
- at: Deployment spec.replicas
  to: -1
  why: "spec.replicas: Invalid value: -1: must be greater than or equal to 0"
- at: Deployment spec.replicas
  to: three
  why: "json: cannot unmarshal string into Go struct field DeploymentSpec.spec.replicas of type int32"
- at: Deployment spec.nonsense
  to: 1
  why: 'strict decoding error: unknown field "spec.nonsense"'
- at: Deployment spec.selector
  to: {matchLabels: {app: other}}
  why: 'spec.template.metadata.labels: Invalid value: {"app":"myapp"}: `selector` does not match template `labels`'
- at: Deployment spec.strategy
  to: {type: Recreate, rollingUpdate: {maxSurge: 1}}
  why: "spec.strategy.rollingUpdate: Forbidden: may not be specified when strategy `type` is 'Recreate'"
- at: Deployment spec.strategy.rollingUpdate
  to: {maxSurge: 0, maxUnavailable: 0}
  why: "spec.strategy.rollingUpdate.maxUnavailable: Invalid value: 0: may not be 0 when `maxSurge` is 0"
- at: Deployment spec.progressDeadlineSeconds
  to: 0
  why: "spec.progressDeadlineSeconds: Invalid value: 0: must be greater than minReadySeconds"
- at: Service spec.ports
  to: []
  why: "spec.ports: Required value"
- at: Service spec.ports
  to: [{port: 80}, {port: 81}]
  why: "[spec.ports[0].name: Required value, spec.ports[1].name: Required value]"
- at: Service spec.sessionAffinity
  to: Often
  why: 'spec.sessionAffinity: Unsupported value: "Often": supported values: "ClientIP", "None"'
- at: Service spec
  to: {type: ExternalName}
  why: "spec.externalName: Required value"
- at: Ingress spec.rules.0.host
  to: 1.2.3.4
  why: 'spec.rules[0].host: Invalid value: "1.2.3.4": must be a DNS name, not an IP address'
- at: Ingress spec.rules.0.http.paths
  to: []
  why: "spec.rules[0].http.paths: Required value"
- at: Ingress spec.rules.0.http.paths.0.path
  to: x
  why: 'spec.rules[0].http.paths[0].path: Invalid value: "x": must be an absolute path'
- at: Ingress spec.rules.0.http.paths.0.backend
  to: {}
  why: 'spec.rules[0].http.paths[0].backend: Invalid value: "": resource or service backend is required'
- at: Ingress spec
  to: {}
  why: "spec: Invalid value: null: either `defaultBackend` or `rules` must be specified"
- at: ConfigMap data
  to: {a: b, a b: c}
  why: "data[a b]: Invalid value: \"a b\": a valid config key must consist of alphanumeric characters, '-', '_' or '.' (e.g.\
    \ 'key.name',  or 'KEY_NAME',  or 'key-name', regex used for validation is '[-._a-zA-Z0-9]+')"
- at: ConfigMap immutable
  to: 'yes'
  why: "json: cannot unmarshal string into Go struct field ConfigMap.immutable of type bool"
- at: Secret type
  to: kubernetes.io/tls
  why: "[data[tls.crt]: Required value, data[tls.key]: Required value]"
- at: PersistentVolumeClaim spec.accessModes
  to: []
  why: "spec.accessModes: Required value: at least 1 access mode is required"
- at: PersistentVolumeClaim spec.accessModes
  to: [Often]
  why: 'spec.accessModes: Unsupported value: "Often": supported values: "ReadOnlyMany", "ReadWriteMany", "ReadWriteOnce",
    "ReadWriteOncePod"'
- at: PersistentVolumeClaim spec.resources.requests
  to: {}
  why: "spec.resources[storage]: Required value"
- at: PersistentVolumeClaim spec.resources.requests.storage
  to: '0'
  why: 'spec.resources[storage]: Invalid value: "0": must be greater than zero'
- at: StorageClass provisioner
  to: ''
  why: "provisioner: Required value"
- at: StorageClass reclaimPolicy
  to: Keep
  why: 'reclaimPolicy: Unsupported value: "Keep": supported values: "Delete", "Retain"'
- at: HorizontalPodAutoscaler spec.maxReplicas
  to: 2
  why: "spec.maxReplicas: Invalid value: 2: must be greater than or equal to `minReplicas`"
- at: HorizontalPodAutoscaler spec.minReplicas
  to: 0
  why: "[spec.minReplicas: Invalid value: 0: must be greater than or equal to 1, spec.metrics: Forbidden: must specify at\
    \ least one Object or External metric to support scaling to zero replicas]"
- at: HorizontalPodAutoscaler spec.scaleTargetRef
  to: {kind: Deployment, apiVersion: apps/v1}
  why: "spec.scaleTargetRef.name: Required value"
- at: HorizontalPodAutoscaler spec.metrics
  to: [{type: Resource}]
  why: "spec.metrics[0].resource: Required value: must populate information for the given metric source"
- at: HorizontalPodAutoscaler spec.metrics.0.resource.target
  to: {type: Utilization}
  why: "spec.metrics[0].resource.target.averageUtilization: Required value: must set either a target raw value or a target\
    \ utilization"
- at: HorizontalPodAutoscaler spec.behavior.scaleUp.stabilizationWindowSeconds
  to: 4000
  why: "spec.behavior.scaleUp.stabilizationWindowSeconds: Invalid value: 4000: must be less than or equal to 3600"
- at: HorizontalPodAutoscaler spec.behavior.scaleUp.policies
  to: [{type: Pods, value: 0, periodSeconds: 15}]
  why: "spec.behavior.scaleUp.policies[0].value: Invalid value: 0: must be greater than zero"
