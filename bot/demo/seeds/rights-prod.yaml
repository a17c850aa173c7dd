# Rights on prod for the demo's policy, as scripts/demo_rights.py writes them.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: steersman:viewer
  labels: {app.kubernetes.io/managed-by: steersman}
  annotations: {steersman.dev/account: steersman/steersman}
rules:
- apiGroups: ['']
  resources: [pods/log]
  verbs: [get]
- apiGroups: ['']
  resources: [configmaps, endpoints, events, limitranges, namespaces, nodes, persistentvolumeclaims, persistentvolumes, pods,
    replicationcontrollers, resourcequotas, serviceaccounts, services]
  verbs: [get, list]
- apiGroups: [apiregistration.k8s.io]
  resources: [apiservices]
  verbs: [get, list]
- apiGroups: [apps]
  resources: [deployments/scale, statefulsets/scale]
  verbs: [get]
- apiGroups: [apps]
  resources: [controllerrevisions, daemonsets, deployments, replicasets, statefulsets]
  verbs: [get, list]
- apiGroups: [autoscaling]
  resources: [horizontalpodautoscalers]
  verbs: [get, list]
- apiGroups: [autoscaling.k8s.io]
  resources: [verticalpodautoscalers]
  verbs: [list]
- apiGroups: [batch]
  resources: [cronjobs, jobs]
  verbs: [get, list]
- apiGroups: [cert-manager.io]
  resources: [certificates]
  verbs: [list]
- apiGroups: [coordination.k8s.io]
  resources: [leases]
  verbs: [get, list]
- apiGroups: [discovery.k8s.io]
  resources: [endpointslices]
  verbs: [get, list]
- apiGroups: [metrics.k8s.io]
  resources: [nodes, pods]
  verbs: [get, list]
- apiGroups: [monitoring.coreos.com]
  resources: [podmonitors, servicemonitors]
  verbs: [list]
- apiGroups: [networking.k8s.io]
  resources: [ingressclasses, ingresses, networkpolicies]
  verbs: [get, list]
- apiGroups: [policy]
  resources: [poddisruptionbudgets]
  verbs: [get, list]
- apiGroups: [rbac.authorization.k8s.io]
  resources: [clusterrolebindings, clusterroles, rolebindings, roles]
  verbs: [get, list]
- apiGroups: [scheduling.k8s.io]
  resources: [priorityclasses]
  verbs: [get, list]
- apiGroups: [storage.k8s.io]
  resources: [storageclasses]
  verbs: [get, list]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: steersman:viewer
  labels: {app.kubernetes.io/managed-by: steersman}
  annotations: {steersman.dev/account: steersman/steersman}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: 'steersman:viewer'}
subjects:
- {apiGroup: rbac.authorization.k8s.io, kind: Group, name: 'steersman:viewer'}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: steersman:deployer
  labels: {app.kubernetes.io/managed-by: steersman}
  annotations: {steersman.dev/account: steersman/steersman}
rules:
- apiGroups: ['']
  resources: [pods/eviction]
  verbs: [create]
- apiGroups: ['']
  resources: [configmaps, persistentvolumeclaims, services]
  verbs: [create, delete, get, list, patch]
- apiGroups: ['']
  resources: [pods]
  verbs: [delete, get, list]
- apiGroups: ['']
  resources: [pods/log]
  verbs: [get]
- apiGroups: ['']
  resources: [endpoints, events, limitranges, namespaces, persistentvolumes, replicationcontrollers, resourcequotas, serviceaccounts]
  verbs: [get, list]
- apiGroups: ['']
  resources: [nodes]
  verbs: [get, list, patch]
- apiGroups: [apiregistration.k8s.io]
  resources: [apiservices]
  verbs: [get, list]
- apiGroups: [apps]
  resources: [daemonsets, deployments, statefulsets]
  verbs: [create, delete, get, list, patch, watch]
- apiGroups: [apps]
  resources: [controllerrevisions, replicasets]
  verbs: [get, list]
- apiGroups: [apps]
  resources: [deployments/scale, statefulsets/scale]
  verbs: [get, patch]
- apiGroups: [autoscaling]
  resources: [horizontalpodautoscalers]
  verbs: [create, delete, get, list, patch]
- apiGroups: [autoscaling.k8s.io]
  resources: [verticalpodautoscalers]
  verbs: [list]
- apiGroups: [batch]
  resources: [cronjobs]
  verbs: [create, delete, get, list, patch]
- apiGroups: [batch]
  resources: [jobs]
  verbs: [create, delete, get, list, patch, watch]
- apiGroups: [cert-manager.io]
  resources: [certificates]
  verbs: [list]
- apiGroups: [coordination.k8s.io]
  resources: [leases]
  verbs: [get, list]
- apiGroups: [discovery.k8s.io]
  resources: [endpointslices]
  verbs: [get, list]
- apiGroups: [metrics.k8s.io]
  resources: [nodes, pods]
  verbs: [get, list]
- apiGroups: [monitoring.coreos.com]
  resources: [podmonitors, servicemonitors]
  verbs: [list]
- apiGroups: [networking.k8s.io]
  resources: [ingresses, networkpolicies]
  verbs: [create, delete, get, list, patch]
- apiGroups: [networking.k8s.io]
  resources: [ingressclasses]
  verbs: [get, list]
- apiGroups: [policy]
  resources: [poddisruptionbudgets]
  verbs: [create, delete, get, list, patch]
- apiGroups: [rbac.authorization.k8s.io]
  resources: [clusterrolebindings, clusterroles, rolebindings, roles]
  verbs: [get, list]
- apiGroups: [scheduling.k8s.io]
  resources: [priorityclasses]
  verbs: [get, list]
- apiGroups: [storage.k8s.io]
  resources: [storageclasses]
  verbs: [create, delete, get, list, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: steersman:deployer
  labels: {app.kubernetes.io/managed-by: steersman}
  annotations: {steersman.dev/account: steersman/steersman}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: 'steersman:deployer'}
subjects:
- {apiGroup: rbac.authorization.k8s.io, kind: Group, name: 'steersman:deployer'}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: steersman:sre
  labels: {app.kubernetes.io/managed-by: steersman}
  annotations: {steersman.dev/account: steersman/steersman}
rules:
- apiGroups: ['']
  resources: [pods/eviction]
  verbs: [create]
- apiGroups: ['']
  resources: [configmaps, persistentvolumeclaims, services]
  verbs: [create, delete, get, list, patch]
- apiGroups: ['']
  resources: [secrets]
  verbs: [create, get, patch]
- apiGroups: ['']
  resources: [pods]
  verbs: [delete, get, list]
- apiGroups: ['']
  resources: [pods/log]
  verbs: [get]
- apiGroups: ['']
  resources: [endpoints, events, limitranges, namespaces, persistentvolumes, replicationcontrollers, resourcequotas, serviceaccounts]
  verbs: [get, list]
- apiGroups: ['']
  resources: [nodes]
  verbs: [get, list, patch]
- apiGroups: [apiregistration.k8s.io]
  resources: [apiservices]
  verbs: [get, list]
- apiGroups: [apps]
  resources: [daemonsets, deployments, statefulsets]
  verbs: [create, delete, get, list, patch, watch]
- apiGroups: [apps]
  resources: [controllerrevisions, replicasets]
  verbs: [get, list]
- apiGroups: [apps]
  resources: [deployments/scale, statefulsets/scale]
  verbs: [get, patch]
- apiGroups: [autoscaling]
  resources: [horizontalpodautoscalers]
  verbs: [create, delete, get, list, patch]
- apiGroups: [autoscaling.k8s.io]
  resources: [verticalpodautoscalers]
  verbs: [list]
- apiGroups: [batch]
  resources: [cronjobs]
  verbs: [create, delete, get, list, patch]
- apiGroups: [batch]
  resources: [jobs]
  verbs: [create, delete, get, list, patch, watch]
- apiGroups: [cert-manager.io]
  resources: [certificates]
  verbs: [list]
- apiGroups: [coordination.k8s.io]
  resources: [leases]
  verbs: [get, list]
- apiGroups: [discovery.k8s.io]
  resources: [endpointslices]
  verbs: [get, list]
- apiGroups: [metrics.k8s.io]
  resources: [nodes, pods]
  verbs: [get, list]
- apiGroups: [monitoring.coreos.com]
  resources: [podmonitors, servicemonitors]
  verbs: [list]
- apiGroups: [networking.k8s.io]
  resources: [ingresses, networkpolicies]
  verbs: [create, delete, get, list, patch]
- apiGroups: [networking.k8s.io]
  resources: [ingressclasses]
  verbs: [get, list]
- apiGroups: [policy]
  resources: [poddisruptionbudgets]
  verbs: [create, delete, get, list, patch]
- apiGroups: [rbac.authorization.k8s.io]
  resources: [clusterrolebindings, clusterroles, rolebindings, roles]
  verbs: [get, list]
- apiGroups: [scheduling.k8s.io]
  resources: [priorityclasses]
  verbs: [get, list]
- apiGroups: [storage.k8s.io]
  resources: [storageclasses]
  verbs: [create, delete, get, list, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: steersman:sre
  labels: {app.kubernetes.io/managed-by: steersman}
  annotations: {steersman.dev/account: steersman/steersman}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: 'steersman:sre'}
subjects:
- {apiGroup: rbac.authorization.k8s.io, kind: Group, name: 'steersman:sre'}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: steersman:observer
  labels: {app.kubernetes.io/managed-by: steersman}
  annotations: {steersman.dev/account: steersman/steersman}
rules:
- apiGroups: ['']
  resources: [pods/log]
  verbs: [get]
- apiGroups: ['']
  resources: [configmaps, events, namespaces, nodes, persistentvolumeclaims, persistentvolumes, resourcequotas, serviceaccounts,
    services]
  verbs: [list]
- apiGroups: ['']
  resources: [pods]
  verbs: [list, watch]
- apiGroups: [apiregistration.k8s.io]
  resources: [apiservices]
  verbs: [list]
- apiGroups: [apps]
  resources: [daemonsets, deployments, statefulsets]
  verbs: [get, list]
- apiGroups: [apps]
  resources: [controllerrevisions, replicasets]
  verbs: [list]
- apiGroups: [autoscaling]
  resources: [horizontalpodautoscalers]
  verbs: [list]
- apiGroups: [autoscaling.k8s.io]
  resources: [verticalpodautoscalers]
  verbs: [list]
- apiGroups: [batch]
  resources: [cronjobs, jobs]
  verbs: [list]
- apiGroups: [cert-manager.io]
  resources: [certificates]
  verbs: [list]
- apiGroups: [discovery.k8s.io]
  resources: [endpointslices]
  verbs: [list]
- apiGroups: [monitoring.coreos.com]
  resources: [podmonitors, servicemonitors]
  verbs: [list]
- apiGroups: [networking.k8s.io]
  resources: [ingressclasses, ingresses, networkpolicies]
  verbs: [list]
- apiGroups: [policy]
  resources: [poddisruptionbudgets]
  verbs: [list]
- apiGroups: [rbac.authorization.k8s.io]
  resources: [clusterrolebindings, clusterroles, rolebindings, roles]
  verbs: [list]
- apiGroups: [storage.k8s.io]
  resources: [storageclasses]
  verbs: [list]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: steersman:observer
  labels: {app.kubernetes.io/managed-by: steersman}
  annotations: {steersman.dev/account: steersman/steersman}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: 'steersman:observer'}
subjects:
- {apiGroup: rbac.authorization.k8s.io, kind: Group, name: 'steersman:observer'}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: steersman-impersonator
  labels: {app.kubernetes.io/managed-by: steersman}
  annotations: {steersman.dev/account: steersman/steersman}
rules:
- apiGroups: ['']
  resources: [users]
  resourceNames: [alice, bob, carol, 'steersman:observer']
  verbs: [impersonate]
- apiGroups: ['']
  resources: [groups]
  resourceNames: ['steersman:deployer', 'steersman:observer', 'steersman:sre', 'steersman:viewer']
  verbs: [impersonate]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: steersman-impersonator
  labels: {app.kubernetes.io/managed-by: steersman}
  annotations: {steersman.dev/account: steersman/steersman}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: steersman-impersonator}
subjects:
- {kind: ServiceAccount, name: steersman, namespace: steersman}
