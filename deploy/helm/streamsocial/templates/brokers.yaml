apiVersion: apps/v1
kind: StatefulSet
metadata:
  {{- include "streamsocial.metadata" (list . "broker" "") | nindent 2 }}
  # For checks.yaml and rollback.yaml.
  annotations:
    streamsocial/controllers: {{ quote .Values.brokers.controllers }}
    streamsocial/cluster-id: {{ include "streamsocial.clusterId" . | quote }}
    streamsocial/existing-secret: {{ .Values.existingSecret | default "" | quote }}
    streamsocial/protocol: {{ include "streamsocial.protocol" . }}
    streamsocial/storage: {{ include "streamsocial.storage" . | quote }}
spec:
  replicas: {{ .Values.brokers.replicas }}
  serviceName: {{ include "streamsocial.name" . }}
  # The first broker is ready only when the others run, too.
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      {{- include "streamsocial.labels" (list . "broker") | nindent 6 }}
  template:
    {{- include "streamsocial.brokerPod" . | nindent 4 }}
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.brokers.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources: {requests: {storage: {{ .Values.brokers.storage.size }}}}
{{- if .Values.brokers.disruptionBudget }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  {{- include "streamsocial.metadata" (list . "broker" "") | nindent 2 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      {{- include "streamsocial.labels" (list . "broker") | nindent 6 }}
{{- end }}
