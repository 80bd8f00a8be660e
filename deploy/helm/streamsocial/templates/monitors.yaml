{{- if .Values.monitor.enabled }}
{{- /* The labels `job` and `node` are those that our alert rules and Grafana's board expect. */}}
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  {{- include "streamsocial.metadata" (list . "broker" "") | nindent 2 }}
    {{- with .Values.monitor.labels }}{{ toYaml . | nindent 4 }}{{ end }}
spec:
  selector:
    matchLabels:
      {{- include "streamsocial.labels" (list . "broker") | nindent 6 }}
  podMetricsEndpoints:
    - port: metrics
      interval: {{ .Values.monitor.interval }}
      relabelings:
        - {targetLabel: job, replacement: kafka}
        - {targetLabel: node, sourceLabels: [__meta_kubernetes_pod_name], regex: ".*-([0-9]+)"}
{{- if .Values.dashboard.enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  {{- include "streamsocial.metadata" (list . "dashboard" "-dashboard") | nindent 2 }}
    {{- with .Values.monitor.labels }}{{ toYaml . | nindent 4 }}{{ end }}
spec:
  selector:
    matchLabels:
      {{- include "streamsocial.labels" (list . "dashboard") | nindent 6 }}
  podMetricsEndpoints:
    - port: web
      interval: {{ .Values.monitor.interval }}
      authorization:
        credentials: {name: {{ include "streamsocial.secret" . }}, key: dashboard-token}
      relabelings:
        - {targetLabel: job, replacement: streamsocial}
{{- end }}
{{- end }}
