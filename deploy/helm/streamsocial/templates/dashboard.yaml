{{- if .Values.dashboard.enabled }}
{{- $name := include "streamsocial.name" . }}
{{- $domain := include "streamsocial.domain" . }}
{{- $labels := include "streamsocial.labels" (list . "dashboard") | fromYaml | toJson }}
apiVersion: apps/v1
kind: Deployment
metadata:
  {{- include "streamsocial.metadata" (list . "dashboard" "-dashboard") | nindent 2 }}
  annotations:
    streamsocial/existing-secret: {{ .Values.existingSecret | default "" | quote }}
spec:
  selector: {matchLabels: {{ $labels }}}
  template:
    metadata:
      labels: {{ include "streamsocial.podLabels" (list . "dashboard") }}
      annotations:
        {{- include "streamsocial.clientAnnotations" . | nindent 8 }}
    spec:
      {{- include "streamsocial.pod" (list . .Values.dashboard) | nindent 6 }}
      containers:
        - name: dashboard
          {{- include "streamsocial.container" . | nindent 10 }}
          args:
            - streamsocial
            - dashboard
            - --dashboard-address=0.0.0.0
            - --token-file=/etc/streamsocial/secrets/dashboard-token
            {{- include "streamsocial.hostOptions" (list . "dashboard" .Values.dashboard.hosts) | trim | nindent 12 }}
            {{- range $id := until (int .Values.brokers.replicas) }}
            - --metrics-url={{ $id }}=http://{{ $name }}-{{ $id }}.{{ $domain }}:9404/metrics
            {{- end }}
            {{- if .Values.platform.enabled }}
            - --gateway=http://{{ $name }}-platform.{{ $domain }}:8081
            {{- end }}
            {{- range .Values.dashboard.args }}
            - {{ quote . }}
            {{- end }}
          env:
            {{- include "streamsocial.clientEnv" . | nindent 12 }}
            {{- include "streamsocial.entries" .Values.dashboard.env | indent 12 }}
          ports: [{name: web, containerPort: 8080}]
          readinessProbe: {httpGet: {path: /health/live, port: web}, periodSeconds: 3, timeoutSeconds: 3}
          livenessProbe: {httpGet: {path: /health/live, port: web}, timeoutSeconds: 10}
          resources: {{ toJson .Values.dashboard.resources }}
          volumeMounts:
            {{- include "streamsocial.clientMounts" . | nindent 12 }}
            {{- include "streamsocial.entries" .Values.dashboard.volumeMounts | indent 12 }}
      volumes:
        {{- include "streamsocial.clientVolumes" (list . "dashboard-token") | nindent 8 }}
        {{- include "streamsocial.entries" .Values.dashboard.volumes | indent 8 }}
---
apiVersion: v1
kind: Service
metadata:
  {{- include "streamsocial.metadata" (list . "dashboard" "-dashboard") | nindent 2 }}
spec:
  {{- include "streamsocial.addressFamilies" . | indent 2 }}
  selector: {{ $labels }}
  ports: [{name: web, port: 8080}]
{{- end }}
