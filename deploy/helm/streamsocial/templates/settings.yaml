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
  find-rack: |
    {{- .Files.Get "files/find-rack" | trim | nindent 4 }}
  # The next upgrade's job compares its own values with these.
  replicas: {{ quote .Values.brokers.replicas }}
  storage: {{ include "streamsocial.storage" . | quote }}
  pod-checksum: {{ include "streamsocial.brokerPod" . | sha256sum | quote }}
{{- if include "streamsocial.newSecrets" . | fromJson }}
{{- $present := (lookup "v1" "Secret" .Release.Namespace (include "streamsocial.name" .)).data | default dict }}
---
apiVersion: v1
kind: Secret
metadata:
  {{- include "streamsocial.metadata" (list . "broker" "") | nindent 2 }}
  # A hook is no part of a revision, so neither a rollback nor `helm uninstall` touches the passwords. It is rendered
  # only while an entry is missing, and comes after the job that refuses to replace them.
  annotations:
    helm.sh/hook: pre-install,pre-upgrade
    helm.sh/hook-weight: "1"
    helm.sh/resource-policy: keep
data:
  {{- range list "admin-password" "node-password" "dashboard-token" "token-key" }}
  {{ . }}: {{ get $present . | default (get (include "streamsocial.newSecrets" $ | fromJson) . | b64enc) | quote }}
  {{- end }}
{{- end }}
