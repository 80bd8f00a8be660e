{{- if not .Values.existingSecret }}
{{- $name := include "streamsocial.name" . }}
{{- $secret := lookup "v1" "Secret" .Release.Namespace $name }}
{{- $new := include "streamsocial.newSecrets" . | fromJson }}

{{- /* Helm deletes an existing object before it creates a hook, whoever owns it. */}}
{{- if and $secret $new (ne (dig "metadata" "labels" "app.kubernetes.io/name" "" $secret) "streamsocial") }}
  {{- fail (printf "the secret %s was not created by this chart, and lacks %s. Add these entries, or name another secret in existingSecret" $name (keys $new | sortAlpha | join ", ")) }}
{{- end }}

{{- if $new }}
apiVersion: v1
kind: Secret
metadata:
  {{- include "streamsocial.metadata" (list . "broker" "") | nindent 2 }}
  annotations:
    helm.sh/resource-policy: keep
    {{- /* Argo CD has no revisions with passwords, and would delete an existing secret to create a hook. */}}
    {{- if include "streamsocial.seesCluster" . }}
    # A hook is no part of a revision, so neither a rollback nor `helm uninstall` touches the passwords. It is rendered
    # only while an entry is missing.
    helm.sh/hook: pre-install,pre-upgrade
    helm.sh/hook-weight: "1"
    {{- end }}
{{- $data := $secret.data | default dict }}
{{- range $key, $text := $new }}{{ $_ := set $data $key (b64enc $text) }}{{ end }}
data: {{ toJson $data }}
{{- end }}
{{- end }}
