# Steersman with SQLite, for people without Helm; docs/install.md says what it needs. Put the name of your image where it says
# `image:`. Made from the chart by
#
#   helm template steersman deploy/chart --namespace steersman --set image.repository=steersman,policyConfigMap=steersman-policy
---
# Source: steersman/templates/access.yaml
apiVersion: v1
kind: ServiceAccount
metadata:
  name: steersman
  namespace: steersman
  labels:
    app.kubernetes.io/name: steersman
    app.kubernetes.io/instance: steersman
    app.kubernetes.io/part-of: steersman
    app.kubernetes.io/version: "0.1.0"

---
# Source: steersman/templates/availability.yaml
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: steersman
  namespace: steersman
  labels:
    app.kubernetes.io/name: steersman
    app.kubernetes.io/instance: steersman
    app.kubernetes.io/part-of: steersman
    app.kubernetes.io/version: "0.1.0"
  annotations:
    helm.sh/resource-policy: keep # it holds the audit: `helm uninstall` leaves it
spec:
  accessModes: [ReadWriteOnce]
  resources:
    requests:
      storage: 2Gi

---
# Source: steersman/templates/service.yaml
apiVersion: v1
kind: Service
metadata:
  name: steersman
  namespace: steersman
  labels:
    app.kubernetes.io/name: steersman
    app.kubernetes.io/instance: steersman
    app.kubernetes.io/part-of: steersman
    app.kubernetes.io/version: "0.1.0"
spec:
  selector:
    app.kubernetes.io/name: steersman
    app.kubernetes.io/instance: steersman
  ports:
    - {name: health, port: 8080, targetPort: health}

---
# Source: steersman/templates/deployment.yaml
apiVersion: apps/v1
kind: Deployment
metadata:
  name: steersman
  namespace: steersman
  labels:
    app.kubernetes.io/name: steersman
    app.kubernetes.io/instance: steersman
    app.kubernetes.io/part-of: steersman
    app.kubernetes.io/version: "0.1.0"
  annotations:
    steersman.dev/ignore: single-replica # SQLite allows one
spec:
  replicas: 1
  strategy: {type: Recreate} # two processes never share a SQLite file
  selector:
    matchLabels:
      app.kubernetes.io/name: steersman
      app.kubernetes.io/instance: steersman
  template:
    metadata:
      labels:
        app.kubernetes.io/name: steersman
        app.kubernetes.io/instance: steersman
    spec:
      serviceAccountName: steersman
      automountServiceAccountToken: true
      enableServiceLinks: false # a Service called steersman would set STEERSMAN_PORT
      terminationGracePeriodSeconds: 30
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: steersman
          image: steersman:0.1.0
          imagePullPolicy: IfNotPresent
          env:
            - {name: STEERSMAN_SLACK_MODE, value: socket}
            - {name: STEERSMAN_SLACK_BOT_TOKEN_FILE, value: /run/secrets/steersman/slack-bot-token}
            - {name: STEERSMAN_SLACK_APP_TOKEN_FILE, value: /run/secrets/steersman/slack-app-token}
            - {name: STEERSMAN_CHECKPOINT_KEY, value: /run/secrets/steersman/checkpoint.pem}
          ports:
            - {name: health, containerPort: 8080}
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
            limits:
              memory: 512Mi
            requests:
              cpu: 100m
              memory: 256Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: policy, mountPath: /etc/steersman, readOnly: true}
            - {name: tokens, mountPath: /run/secrets/steersman, readOnly: true}
            - {name: temporary, mountPath: /tmp}
            - {name: database, mountPath: /var/lib/steersman}
      volumes:
        - name: policy
          configMap:
            name: steersman-policy
        - name: tokens
          projected:
            defaultMode: 0440
            sources:
              - secret:
                  name: steersman
        - name: temporary
          emptyDir: {}
        - name: database
          persistentVolumeClaim:
            claimName: steersman
