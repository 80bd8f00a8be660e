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
  check-values: |
    {{- .Files.Get "files/check-values" | trim | nindent 4 }}
  guarded-values: |
    {{- include "streamsocial.guardedValues" . | nindent 4 }}
  {{- /* No job has checked these values. Argo CD, which cannot look anything up, calls every sync an installation. */}}
  {{- if and .Release.IsInstall (lookup "v1" "ConfigMap" .Release.Namespace "") }}
  first-revision: "true"
  {{- end }}
  find-rack: |
    {{- .Files.Get "files/find-rack" | trim | nindent 4 }}
  # The next upgrade's job compares its own values with these.
  brokers: {{ quote .Values.brokers.replicas }}
  storage: {{ include "streamsocial.storage" . | quote }}
  pod-checksum: {{ include "streamsocial.brokerPod" . | sha256sum | quote }}
  # Revisions before 0.6 contain passwords, and do not check the retention. A rollback to one runs only its own job,
  # which expects a number here, and so fails with this text before anything has changed.
  replicas: Refused__see_Downgrade_to_0_5_in_the_release_notes
