apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "streamsocial.metadata" (list . "broker" "") | nindent 2 }}
data:
  server.properties: |
    {{- include "streamsocial.serverProperties" . | nindent 4 }}
  client.properties: |
    {{- include "streamsocial.clientProperties" . | nindent 4 }}
  start-node: |
    {{- .Files.Get "files/start-node" | trim | nindent 4 }}
  existing-secret: {{ .Values.existingSecret | default "" | quote }}
  find-rack: |
    {{- .Files.Get "files/find-rack" | trim | nindent 4 }}
  # The next upgrade's job compares its own values with these.
  brokers: {{ quote .Values.brokers.replicas }}
  storage: {{ include "streamsocial.storage" . | quote }}
  pod-checksum: {{ include "streamsocial.brokerPod" . | sha256sum | quote }}
