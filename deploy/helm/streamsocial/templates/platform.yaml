{{- if .Values.platform.enabled }}
{{- $platform := .Values.platform }}
{{- $labels := include "streamsocial.labels" (list . "platform") | fromYaml | toJson }}
apiVersion: apps/v1
kind: Deployment
metadata:
  {{- include "streamsocial.metadata" (list . "platform" "-platform") | nindent 2 }}
  annotations:
    streamsocial/existing-secret: {{ .Values.existingSecret | default "" | quote }}
spec:
  replicas: {{ $platform.replicas }}
  selector: {matchLabels: {{ $labels }}}
  template:
    metadata:
      labels: {{ include "streamsocial.podLabels" (list . "platform") }}
      annotations:
        {{- include "streamsocial.clientAnnotations" . | nindent 8 }}
    spec:
      {{- include "streamsocial.pod" (list . $platform) | nindent 6 }}
      initContainers:
        # Without brokers the platform ends, and Kubernetes would wait longer before each new attempt.
        - name: wait-for-brokers
          {{- include "streamsocial.container" . | nindent 10 }}
          args: [bash, -c, "until streamsocial nodes list; do sleep 2; done"]
          env:
            {{- include "streamsocial.clientEnv" . | nindent 12 }}
            {{- include "streamsocial.entries" $platform.env | indent 12 }}
          resources: {{ toJson $platform.resources }}
          volumeMounts:
            {{- include "streamsocial.clientMounts" . | nindent 12 }}
            {{- include "streamsocial.entries" $platform.volumeMounts | indent 12 }}
      containers:
        - name: platform
          {{- include "streamsocial.container" . | nindent 10 }}
          args:
            - streamsocial
            - platform
            - --address=0.0.0.0
            - --token-key=/etc/streamsocial/secrets/token-key
            {{- include "streamsocial.hostOptions" (list . "platform" $platform.hosts) | trim | nindent 12 }}
            {{- with ($platform.notifications).url }}
            - {{ printf "--notify-url=%s" . | quote }}
            - --notify-secret=/etc/streamsocial-notifications/secret
            {{- end }}
            {{- range $platform.args }}
            - {{ quote . }}
            {{- end }}
          env:
            {{- include "streamsocial.clientEnv" . | nindent 12 }}
            {{- include "streamsocial.entries" $platform.env | indent 12 }}
            - {name: STREAMSOCIAL_DATABASE, value: "file:/etc/streamsocial-database/address"}
          ports: [{name: web, containerPort: 8081}]
          # A gateway serves reads without the brokers, and writes without the database. So either one is enough.
          readinessProbe:
            exec: {command: [bash, -c, "health-check 8081 /health/ready || health-check 8081 /health/readable"]}
            periodSeconds: 5
            timeoutSeconds: 5
          resources: {{ toJson $platform.resources }}
          volumeMounts:
            {{- include "streamsocial.clientMounts" . | nindent 12 }}
            {{- include "streamsocial.entries" $platform.volumeMounts | indent 12 }}
            - {name: work, mountPath: /var/lib/streamsocial}
            - {name: database-address, mountPath: /etc/streamsocial-database, readOnly: true}
            {{- if ($platform.notifications).url }}
            - {name: notifications, mountPath: /etc/streamsocial-notifications, readOnly: true}
            {{- end }}
      volumes:
        {{- include "streamsocial.clientVolumes" (list . "token-key") | nindent 8 }}
        {{- include "streamsocial.entries" $platform.volumes | indent 8 }}
        - {name: work, emptyDir: {}}
        - name: database-address
          projected:
            sources:
              - secret:
                  name: {{ quote $platform.database.secretName }}
                  items: [{key: {{ quote $platform.database.key }}, path: address}]
        {{- if ($platform.notifications).url }}
        - name: notifications
          secret:
            secretName: {{ required "platform.notifications.url needs platform.notifications.secretName" $platform.notifications.secretName | quote }}
            items: [{key: {{ default "secret" $platform.notifications.key | quote }}, path: secret}]
        {{- end }}
---
apiVersion: v1
kind: Service
metadata:
  {{- include "streamsocial.metadata" (list . "platform" "-platform") | nindent 2 }}
spec:
  {{- include "streamsocial.addressFamilies" . | indent 2 }}
  selector: {{ $labels }}
  ports: [{name: web, port: 8081}]
{{- if gt (int $platform.replicas) 1 }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  {{- include "streamsocial.metadata" (list . "platform" "-platform") | nindent 2 }}
spec:
  maxUnavailable: 1
  selector: {matchLabels: {{ $labels }}}
{{- end }}
{{- end }}
