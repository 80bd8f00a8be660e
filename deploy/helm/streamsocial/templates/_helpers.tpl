{{- define "streamsocial.name" -}}
{{ .Values.nameOverride | default .Release.Name }}
{{- end }}

{{- define "streamsocial.domain" -}}
{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{- define "streamsocial.secret" -}}
{{ .Values.existingSecret | default (include "streamsocial.name" .) }}
{{- end }}

{{/* Random texts for the entries that the chart does not find in its secret. All templates get the same ones. */}}
{{- define "streamsocial.newSecrets" -}}
{{- if not (hasKey .Values "newSecrets") -}}
  {{- $new := dict -}}
  {{- if not .Values.existingSecret -}}
    {{- $present := (lookup "v1" "Secret" .Release.Namespace (include "streamsocial.name" .)).data | default dict -}}
    {{- range list "admin-password" "node-password" "dashboard-token" "token-key" -}}
      {{- if not (get $present .) }}{{ $_ := set $new . (randAlphaNum 40) }}{{ end -}}
    {{- end -}}
  {{- end -}}
  {{- $_ := set .Values "newSecrets" $new -}}
{{- end -}}
{{ toJson .Values.newSecrets }}
{{- end }}

{{/* Empty with Argo CD and `helm template`. With access to the cluster, even an empty list is a map. */}}
{{- define "streamsocial.seesCluster" -}}
{{ if lookup "v1" "ConfigMap" .Release.Namespace "" }}true{{ end }}
{{- end }}

{{/* Not empty if the chart creates admission policies. */}}
{{- define "streamsocial.hasPolicies" -}}
{{ if and .Values.brokers.guardScale (.Capabilities.APIVersions.Has "admissionregistration.k8s.io/v1/ValidatingAdmissionPolicy") }}true{{ end }}
{{- end }}

{{/* Not random, because the volumes keep it, and tools such as Argo CD render the chart anew each time. */}}
{{- define "streamsocial.clusterId" -}}
{{- $place := printf "%s/%s" .Release.Namespace (include "streamsocial.name" .) -}}
{{ .Values.clusterId | default (printf "%sA" (sha256sum $place | trunc 21)) }}
{{- end }}

{{- define "streamsocial.protocol" -}}
{{ if .Values.logins.enabled }}SASL_{{ end }}{{ if .Values.tls.secretName }}SSL{{ else }}PLAINTEXT{{ end }}
{{- end }}

{{/* The size and the class of the volumes, which Kubernetes does not let a StatefulSet change. */}}
{{- define "streamsocial.storage" -}}
{{ .Values.brokers.storage.size }}{{ with .Values.brokers.storage.className }}/{{ . }}{{ end }}
{{- end }}

{{/* The voters' own services, which also answer while their brokers catch up. */}}
{{- define "streamsocial.bootstrap" -}}
{{- range $id := until (int .Values.brokers.controllers) -}}
{{ if $id }},{{ end }}{{ include "streamsocial.name" $ }}-{{ $id }}.{{ include "streamsocial.domain" $ }}:9092
{{- end -}}
{{- end }}

{{/* Takes the root and a component. There is no version, so a new chart alone restarts nothing. */}}
{{- define "streamsocial.labels" -}}
app.kubernetes.io/name: streamsocial
app.kubernetes.io/instance: {{ include "streamsocial.name" (first .) | quote }}
app.kubernetes.io/component: {{ last . }}
{{- end }}

{{/* Takes the root, a component and a suffix of the name. */}}
{{- define "streamsocial.metadata" -}}
name: {{ include "streamsocial.name" (first .) }}{{ last . }}
namespace: {{ (first .).Release.Namespace | quote }}
labels:
  {{- include "streamsocial.labels" (initial .) | nindent 2 }}
{{- end }}

{{/* Takes the root and a component. The chart's own labels win, because its selectors need them. */}}
{{- define "streamsocial.podLabels" -}}
{{ merge (include "streamsocial.labels" . | fromYaml) ((first .).Values.pods.labels | default dict) | toJson }}
{{- end }}

{{/* What the specs of all services have. */}}
{{- define "streamsocial.addressFamilies" -}}
{{- with .Values.ipFamilyPolicy }}
ipFamilyPolicy: {{ . }}
{{- end }}
{{- with .Values.ipFamilies }}
ipFamilies: {{ toJson . }}
{{- end }}
{{- end }}

{{/* The further entries of a list, from the values. */}}
{{- define "streamsocial.entries" -}}
{{- range . }}
- {{ toJson . }}
{{- end }}
{{- end }}

{{/* What the specs of all pods have. Takes the root and the values of a component. */}}
{{- define "streamsocial.pod" -}}
{{- $all := (first .).Values.pods -}}
{{- $own := last . -}}
{{- /* An empty text removes an entry, because Helm ignores a null in the values.yaml of a parent chart. */ -}}
{{- $context := dict -}}
{{- range $name, $value := $all.securityContext -}}
  {{- if toString $value }}{{ $_ := set $context $name $value }}{{ end -}}
{{- end -}}
automountServiceAccountToken: false
enableServiceLinks: false
securityContext: {{ toJson $context }}
{{- with merge (dict) ($own.nodeSelector | default dict) ($all.nodeSelector | default dict) }}
nodeSelector: {{ toJson . }}
{{- end }}
{{- with concat ($all.tolerations | default list) ($own.tolerations | default list) }}
tolerations: {{ toJson . }}
{{- end }}
{{- with $own.priorityClassName | default $all.priorityClassName }}
priorityClassName: {{ quote . }}
{{- end }}
{{- with (first .).Values.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ quote . }}
  {{- end }}
{{- end }}
{{- end }}

{{/* What all containers have. They give `args` and no `command`, so that the image's tini stays process 1. */}}
{{- define "streamsocial.container" -}}
image: "{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}"
imagePullPolicy: {{ .Values.image.pullPolicy }}
terminationMessagePolicy: FallbackToLogsOnError
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
{{- end }}

{{/* Lets `streamsocial` in a container use the cluster as its administrator. The mounts and volumes belong to it. */}}
{{- define "streamsocial.clientEnv" -}}
- {name: STREAMSOCIAL_COMMAND_CONFIG, value: /etc/streamsocial/settings/client.properties}
{{- end }}

{{- define "streamsocial.clientMounts" -}}
- {name: settings, mountPath: /etc/streamsocial/settings, readOnly: true}
- {name: secrets, mountPath: /etc/streamsocial/secrets, readOnly: true}
- {name: tmp, mountPath: /tmp}
{{- end }}

{{/* For pods that must restart when client.properties changes. */}}
{{- define "streamsocial.clientAnnotations" -}}
{{- $checksum := include "streamsocial.clientProperties" . | sha256sum -}}
{{ merge (dict "streamsocial/settings" $checksum) .Values.pods.annotations | toYaml }}
{{- end }}

{{/* Takes the root, and the further entries of the secret that the pod needs. Without any, all may be missing. */}}
{{- define "streamsocial.clientVolumes" -}}
{{- $root := first . -}}
{{- $optional := empty (rest .) -}}
- name: tmp
  emptyDir: {}
- name: settings
  configMap: {name: {{ include "streamsocial.name" $root }}, optional: {{ $optional }}}
- name: secrets
  projected:
    sources:
      - secret:
          name: {{ include "streamsocial.secret" $root }}
          optional: {{ $optional }}
          items:
            {{- range prepend (rest .) "admin-password" }}
            - {key: {{ . }}, path: {{ . }}}
            {{- end }}
      {{- if and $root.Values.tls.secretName $root.Values.tls.authorityKey }}
      - secret:
          name: {{ $root.Values.tls.secretName }}
          optional: {{ $optional }}
          items: [{key: {{ quote $root.Values.tls.authorityKey }}, path: authority.pem}]
      {{- end }}
{{- end }}

{{/* The options for all names of a web service. Takes the root, a component and further names. */}}
{{- define "streamsocial.hostOptions" -}}
{{- $root := first . -}}
{{- $service := printf "%s-%s" (include "streamsocial.name" $root) (index . 1) -}}
{{- $inNamespace := printf "%s.%s" $service $root.Release.Namespace -}}
{{- $full := printf "%s.%s" $service (include "streamsocial.domain" $root) -}}
{{- range concat (list "localhost" "127.0.0.1" $service $inNamespace (print $inNamespace ".svc") $full) (last .) }}
- {{ print "--host=" . | quote }}
{{- end }}
{{- end }}
