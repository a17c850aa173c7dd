{{- include "steersman.check" . }}
{{- $http := eq .Values.slackMode "http" }}
{{- $postgresql := eq .Values.database "postgresql" }}
apiVersion: apps/v1
kind: Deployment
metadata:
  {{- include "steersman.metadata" . | nindent 2 }}
  {{- if not $postgresql }}
  annotations:
    steersman.dev/ignore: single-replica # SQLite allows one
  {{- end }}
spec:
  {{- if $postgresql }}
  replicas: {{ .Values.replicas }}
  strategy:
    type: RollingUpdate
    rollingUpdate: {maxSurge: 1, maxUnavailable: 0}
  {{- else }}
  replicas: 1
  strategy: {type: Recreate} # two processes never share a SQLite file
  {{- end }}
  selector:
    matchLabels:
      {{- include "steersman.selector" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "steersman.selector" . | nindent 8 }}
        {{- with .Values.podLabels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      {{- with .Values.podAnnotations }}
      annotations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      serviceAccountName: {{ include "steersman.account" . }}
      automountServiceAccountToken: {{ not .Values.kubeconfig }}
      enableServiceLinks: false # a Service called steersman would set STEERSMAN_PORT
      terminationGracePeriodSeconds: 30
      {{- with .Values.image.pullSecrets }}
      imagePullSecrets:
        {{- range . }}
        - name: {{ . }}
        {{- end }}
      {{- end }}
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      {{- with .Values.initContainers }}
      initContainers:
        {{- range . }}
        {{- $defaults := dict "securityContext" (include "steersman.containerSecurity" $ | fromYaml) "resources" $.Values.resources }}
        {{- range $key, $value := . }}{{ $_ := set $defaults $key $value }}{{ end }}
        - {{- toYaml $defaults | nindent 10 }}
        {{- end }}
      {{- end }}
      containers:
        - name: steersman
          image: {{ include "steersman.image" . }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          env:
            - {name: STEERSMAN_SLACK_MODE, value: {{ .Values.slackMode }}}
            - {name: STEERSMAN_SLACK_BOT_TOKEN_FILE, value: /run/secrets/steersman/slack-bot-token}
            {{- if $http }}
            - {name: STEERSMAN_SLACK_SIGNING_SECRET_FILE, value: /run/secrets/steersman/slack-signing-secret}
            {{- else }}
            - {name: STEERSMAN_SLACK_APP_TOKEN_FILE, value: /run/secrets/steersman/slack-app-token}
            {{- end }}
            - {name: STEERSMAN_CHECKPOINT_KEY, value: /run/secrets/steersman/checkpoint.pem}
            {{- if .Values.kubeconfig }}
            - {name: STEERSMAN_KUBECONFIG, value: /run/secrets/steersman/kubeconfig}
            {{- end }}
            {{- if $postgresql }}
            - name: STEERSMAN_DATABASE_URL
              valueFrom:
                secretKeyRef: {name: {{ .Values.tokens }}, key: database-url}
            {{- end }}
            {{- range $name, $value := .Values.settings }}
            - {name: {{ $name }}, value: {{ $value | quote }}}
            {{- end }}
            {{- with .Values.extraEnv }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          {{- with .Values.extraEnvFrom }}
          envFrom:
            {{- toYaml . | nindent 12 }}
          {{- end }}
          ports:
            - {name: health, containerPort: 8080}
            {{- if $http }}
            - {name: slack, containerPort: 3000}
            {{- end }}
          startupProbe: # two minutes for the migration of a large database
            httpGet: {path: /healthz, port: health}
            periodSeconds: 2
            failureThreshold: 60
          livenessProbe:
            httpGet: {path: /healthz, port: health}
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /readyz, port: health}
            periodSeconds: 5
            timeoutSeconds: 3
          resources:
            {{- toYaml .Values.resources | nindent 12 }}
          securityContext:
            {{- include "steersman.containerSecurity" . | nindent 12 }}
          volumeMounts:
            - {name: policy, mountPath: /etc/steersman, readOnly: true}
            - {name: tokens, mountPath: /run/secrets/steersman, readOnly: true}
            - {name: temporary, mountPath: /tmp}
            {{- if not $postgresql }}
            - {name: database, mountPath: /var/lib/steersman}
            {{- end }}
            {{- with .Values.extraVolumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
      volumes:
        - name: policy
          configMap:
            name: {{ .Values.policyConfigMap | default (printf "%s-policy" .Release.Name) }}
        - name: tokens
          projected:
            defaultMode: 0440
            sources:
              - secret:
                  name: {{ .Values.tokens }}
        - name: temporary
          emptyDir: {}
        {{- if not $postgresql }}
        - name: database
          persistentVolumeClaim:
            claimName: {{ .Values.volume.existingClaim | default .Release.Name }}
        {{- end }}
        {{- with .Values.extraVolumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      {{- if $postgresql }}
      topologySpreadConstraints:
        {{- range list "kubernetes.io/hostname" "topology.kubernetes.io/zone" }}
        - topologyKey: {{ . }}
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              {{- include "steersman.selector" $ | nindent 14 }}
        {{- end }}
      {{- end }}
      {{- with .Values.nodeSelector }}
      nodeSelector:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.tolerations }}
      tolerations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.affinity }}
      affinity:
        {{- toYaml . | nindent 8 }}
      {{- end }}
