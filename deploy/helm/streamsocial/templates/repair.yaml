{{- /*
A StatefulSet replaces one pod and waits until it is ready, which a broker without a quorum never is. So if no broker is
ready, a job deletes the pods that could not start.
*/}}
{{- $name := include "streamsocial.name" . }}
{{- $set := lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
{{- $stuck := dict }}
{{- if and $set (not (dig "status" "readyReplicas" 0 $set)) }}
  {{- range until (int $set.spec.replicas) }}
    {{- with lookup "v1" "Pod" $.Release.Namespace (printf "%s-%d" $name .) }}
      {{- $hasStarted := false }}
      {{- range dig "status" "containerStatuses" list . }}
        {{- if and (eq .name "broker") .started }}{{ $hasStarted = true }}{{ end }}
      {{- end }}
      {{- if not $hasStarted }}{{ $_ := set $stuck .metadata.name .metadata.uid }}{{ end }}
    {{- end }}
  {{- end }}
{{- end }}
{{- if $stuck }}
{{- $metadata := include "streamsocial.metadata" (list . "repair" "-repair") | nindent 2 }}
{{- $hook := dict "helm.sh/hook" "post-upgrade" "helm.sh/hook-delete-policy" "before-hook-creation,hook-succeeded" }}
apiVersion: v1
kind: ServiceAccount
metadata: {{- $metadata }}
  annotations: {{ toJson $hook }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {{- $metadata }}
  annotations: {{ toJson $hook }}
rules: [{apiGroups: [""], resources: [pods], verbs: [delete], resourceNames: {{ keys $stuck | sortAlpha | toJson }}}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {{- $metadata }}
  annotations: {{ merge (dict "helm.sh/hook-weight" "1") $hook | toJson }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}-repair}
subjects: [{kind: ServiceAccount, name: {{ $name }}-repair, namespace: {{ quote .Release.Namespace }}}]
---
apiVersion: batch/v1
kind: Job
metadata: {{- $metadata }}
  annotations: {{ merge (dict "helm.sh/hook-weight" "2" "helm.sh/hook-output-log-policy" "hook-failed") $hook | toJson }}
spec:
  backoffLimit: 0
  template:
    metadata:
      labels: {{ include "streamsocial.podLabels" (list . "repair") }}
      annotations: {{ toJson .Values.pods.annotations }}
    spec:
      {{- include "streamsocial.pod" (list . dict) | nindent 6 }}
      serviceAccountName: {{ $name }}-repair
      restartPolicy: Never
      containers:
        - name: repair
          {{- include "streamsocial.container" . | nindent 10 }}
          args:
            - bash
            - -c
            - |
              {{- .Files.Get "files/replace-pods" | trim | replace "$" "$$" | nindent 14 }}
          env:
            - {name: ACCOUNT, value: /var/run/secrets/account}
            - {name: NAMESPACE, value: {{ quote .Release.Namespace }}}
            - {name: PODS, value: "{{ range $pod, $uid := $stuck }}{{ $pod }}={{ $uid }} {{ end }}"}
          resources: {{ toJson .Values.dashboard.resources }}
          volumeMounts: [{name: account, mountPath: /var/run/secrets/account, readOnly: true}]
      volumes:
        - name: account
          projected:
            sources:
              - serviceAccountToken: {path: token}
              - configMap: {name: kube-root-ca.crt}
{{- end }}
