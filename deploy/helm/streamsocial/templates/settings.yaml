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
  {{- /* A chart before 0.6 has not saved its values on the volumes. Each upgrade passes them on. */}}
  {{- $running := (lookup "v1" "ConfigMap" .Release.Namespace (include "streamsocial.name" .)).data | default dict }}
  {{- $earlier := get $running "earlier-values" }}
  {{- if not (get $running "start-node" | contains "check-values") }}
    {{- $earlier = regexFindAll (include "streamsocial.guardedSettings" .) (get $running "server.properties") -1 | join "\n" }}
  {{- end }}
  {{- with $earlier }}
  earlier-values: {{ quote . }}
  {{- end }}
  find-rack: |
    {{- .Files.Get "files/find-rack" | trim | nindent 4 }}
  # The next upgrade's job compares its own values with these.
  brokers: {{ quote .Values.brokers.replicas }}
  storage: {{ include "streamsocial.storage" . | quote }}
  pod-checksum: {{ include "streamsocial.brokerPod" . | sha256sum | quote }}
  {{- if include "streamsocial.hasPolicies" . }}
  replicas: {{ quote .Values.brokers.replicas }}
  {{- else }}
  # Without the policy of downgrade.yaml, nothing can check a rollback to a revision before 0.6. Its job expects a
  # number here, and so fails with this text before anything has changed.
  replicas: Refused__see_Downgrade_to_0_5_in_the_release_notes
  {{- end }}
