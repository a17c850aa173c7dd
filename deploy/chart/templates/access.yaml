{{- /* Rights are not here: `steersman rbac` makes them from the policy. */ -}}
{{- if include "steersman.createsAccount" . }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ include "steersman.account" . }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "steersman.labels" . | nindent 4 }}
  {{- with .Values.serviceAccount.annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
{{- end }}
{{- if .Values.networkPolicy.enabled }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "steersman.metadata" . | nindent 2 }}
spec:
  podSelector:
    matchLabels:
      {{- include "steersman.selector" . | nindent 6 }}
  policyTypes: [Ingress, Egress]
  ingress:
    - ports:
        - {port: health}
        {{- if eq .Values.slackMode "http" }}
        - {port: slack}
        {{- end }}
  egress:
    - ports:
        - {port: 53, protocol: UDP}
        - {port: 53}
        {{- range .Values.networkPolicy.ports }}
        - {port: {{ . }}}
        {{- end }}
{{- end }}
