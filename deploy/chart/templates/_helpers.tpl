{{- define "steersman.selector" -}}
app.kubernetes.io/name: steersman
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end }}

{{- define "steersman.labels" -}}
{{ include "steersman.selector" . }}
app.kubernetes.io/part-of: steersman
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
{{- end }}

{{- define "steersman.metadata" -}}
name: {{ .Release.Name }}
namespace: {{ .Release.Namespace }}
labels:
  {{- include "steersman.labels" . | nindent 2 }}
{{- end }}

{{- /* With a kubeconfig the pod needs a ServiceAccount only for a cloud identity. Its name then differs from the one
that login.yaml of `steersman init` creates, which Helm would refuse to take over. */ -}}
{{- define "steersman.account" -}}
{{- if .Values.serviceAccount.existing }}{{ .Values.serviceAccount.existing }}
{{- else if not .Values.kubeconfig }}{{ .Release.Name }}
{{- else if .Values.serviceAccount.annotations }}{{ .Release.Name }}-pod
{{- else }}default
{{- end }}
{{- end }}

{{- /* Not empty if the chart creates the ServiceAccount. One that login.yaml has created is used as it is. */ -}}
{{- define "steersman.createsAccount" -}}
{{- if not (or .Values.serviceAccount.existing (and .Values.kubeconfig (not .Values.serviceAccount.annotations))) }}
  {{- $found := lookup "v1" "ServiceAccount" .Release.Namespace (include "steersman.account" .) | default dict }}
  {{- $manager := dig "metadata" "labels" "app.kubernetes.io/managed-by" "" $found }}
  {{- $release := dig "metadata" "annotations" "meta.helm.sh/release-name" "" $found }}
  {{- if or $release (ne $manager "steersman") }}true{{ end }}
{{- end }}
{{- end }}

{{- define "steersman.containerSecurity" -}}
allowPrivilegeEscalation: false
readOnlyRootFilesystem: true
capabilities: {drop: [ALL]}
{{- end }}

{{- define "steersman.image" -}}
{{- with .Values.image -}}
{{ .repository }}{{ if .digest }}@{{ .digest }}{{ else }}:{{ .tag | default $.Chart.AppVersion }}{{ end }}
{{- end -}}
{{- end }}

{{- /* What no schema can say. Each message tells what to set. */ -}}
{{- define "steersman.check" -}}
{{- if not .Values.image.repository }}
  {{- fail "\n\nimage.repository is missing. Build the image (docker build --file deploy/Dockerfile), push it to your registry, and set\n  --set image.repository=REGISTRY/steersman" }}
{{- end }}
{{- if not (or .Values.policy .Values.policyConfigMap) }}
  {{- fail "\n\nThe policy is missing: it says who may do what. Set\n  --set-file policy=policy.yaml\nor policyConfigMap to the name of a ConfigMap with the key policy.yaml." }}
{{- end }}
{{- if and .Values.policy .Values.policyConfigMap }}
  {{- fail "\n\npolicy and policyConfigMap are both set. Keep one of them." }}
{{- end }}
{{- if and (eq .Values.database "postgresql") (eq .Values.slackMode "socket") (gt (int .Values.replicas) 4) }}
  {{- fail "\n\nreplicas is more than 4. Slack gives an app ten sockets, each replica opens two, and an upgrade starts one more replica.\nSet replicas to 4 or less, or slackMode to http." }}
{{- end }}
{{- end }}
