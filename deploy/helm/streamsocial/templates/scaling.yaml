{{- $name := include "streamsocial.name" . }}
{{- $newPassword := get (include "streamsocial.newSecrets" . | fromJson) "admin-password" }}
{{- /* Only a renderer without access to the cluster can overlook the secret. */}}
{{- if include "streamsocial.seesCluster" . }}{{ $newPassword = "" }}{{ end }}
apiVersion: batch/v1
kind: Job
metadata:
  {{- include "streamsocial.metadata" (list . "prepare" "-prepare") | nindent 2 }}
  annotations:
    helm.sh/hook: pre-upgrade,pre-rollback
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-failed
spec:
  backoffLimit: 0
  template:
    metadata:
      labels: {{ include "streamsocial.podLabels" (list . "prepare") }}
      annotations: {{ toJson .Values.pods.annotations }}
    spec:
      {{- include "streamsocial.pod" (list . dict) | nindent 6 }}
      restartPolicy: Never
      containers:
        - name: prepare
          {{- include "streamsocial.container" . | nindent 10 }}
          args:
            - bash
            - -c
            # Kubernetes replaces $(NAME) in arguments, and makes one $ of two.
            - |
              {{- .Files.Get "files/prepare-change" | trim | replace "$" "$$" | nindent 14 }}
          env:
            {{- include "streamsocial.clientEnv" . | nindent 12 }}
            - {name: SETTINGS, value: /etc/streamsocial/settings}
            - {name: NAME, value: {{ quote $name }}}
            - {name: DOMAIN, value: {{ include "streamsocial.domain" . | quote }}}
            - {name: REPLICAS, value: {{ quote .Values.brokers.replicas }}}
            - {name: CONTROLLERS, value: {{ quote .Values.brokers.controllers }}}
            - {name: CLUSTER_ID, value: {{ include "streamsocial.clusterId" . | quote }}}
            - {name: PROTOCOL, value: {{ include "streamsocial.protocol" . | quote }}}
            - {name: STORAGE, value: {{ include "streamsocial.storage" . | quote }}}
            - {name: EXISTING_SECRET, value: {{ .Values.existingSecret | default "" | quote }}}
            - {name: SERVER_PROPERTIES, value: {{ include "streamsocial.serverProperties" . | replace "$" "$$" | quote }}}
            - {name: SPREAD_VOTERS, value: {{ and .Values.racks.enabled .Values.racks.spreadVoters | default false | quote }}}
            - {name: NEW_PASSWORD_CHECKSUM, value: "{{ with $newPassword }}{{ sha256sum . }}{{ end }}"}
            - {name: POD_CHECKSUM, value: {{ include "streamsocial.brokerPod" . | sha256sum | quote }}}
          resources: {{ toJson .Values.dashboard.resources }}
          volumeMounts:
            {{- include "streamsocial.clientMounts" . | nindent 12 }}
      volumes:
        {{- include "streamsocial.clientVolumes" (list .) | nindent 8 }}
{{- if include "streamsocial.hasPolicies" . }}
{{- $policy := printf "streamsocial.%s.%s" .Release.Namespace $name }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {name: {{ $policy }}}
spec:
  matchConstraints:
    namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: {{ quote .Release.Namespace }}}}
    resourceRules:
      - apiGroups: [apps]
        apiVersions: [v1]
        operations: [UPDATE]
        resources: [statefulsets/scale]
        resourceNames: [{{ quote $name }}]
  validations:
    # Stopping all brokers together loses nothing.
    - expression: "!has(object.spec.replicas) || object.spec.replicas in [0, {{ .Values.brokers.replicas }}]"
      message: brokers must be admitted or drained first. Change brokers.replicas with `helm upgrade`
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {name: {{ $policy }}}
spec:
  policyName: {{ $policy }}
  validationActions: [Deny]
{{- end }}
