{{- if (.Values.networkPolicy).enabled }}
{{- $policy := .Values.networkPolicy }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "streamsocial.metadata" (list . "broker" "") | nindent 2 }}
spec:
  podSelector:
    matchLabels:
      {{- include "streamsocial.labels" (list . "broker") | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    # Only the release's own pods reach the ports for replication and for the controllers.
    - from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: streamsocial
              app.kubernetes.io/instance: {{ include "streamsocial.name" . | quote }}
    - ports: [{port: 9092}]
      {{- if $policy.clients }}
      from: {{ toJson $policy.clients }}
      {{- else if not .Values.logins.enabled }}
      from: [{podSelector: {}}]
      {{- end }}
    {{- with $policy.metrics }}
    - ports: [{port: 9404}]
      from: {{ toJson . }}
    {{- end }}
    {{- if .Values.external.enabled }}
    - ports: [{port: 9094}]
    {{- end }}
{{- end }}
