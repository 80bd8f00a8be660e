{{- if .Values.racks.enabled }}
{{- $role := printf "streamsocial.%s.%s" .Release.Namespace (include "streamsocial.name" .) }}
# Lets files/find-rack read the labels of its machine. The broker's own container gets no token.
{{- if not .Values.brokers.serviceAccountName }}
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "streamsocial.metadata" (list . "broker" "") | nindent 2 }}
---
{{- end }}
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: {{ $role }}}
rules: [{apiGroups: [""], resources: [nodes], verbs: [get]}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: {{ $role }}}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{ $role }}}
subjects:
  - kind: ServiceAccount
    name: {{ .Values.brokers.serviceAccountName | default (include "streamsocial.name" .) | quote }}
    namespace: {{ quote .Release.Namespace }}
{{- end }}
