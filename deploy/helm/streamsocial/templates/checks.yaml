{{- /* Rules between values, which the schema cannot explain. This file makes no object. */}}
{{- $name := include "streamsocial.name" . }}
{{- $brokers := .Values.brokers }}
{{- $external := .Values.external }}

{{- if eq (toString .Values.enabled) "false" }}
  {{- fail "enabled=false works only in a dependency. Give it `condition: streamsocial.enabled` in your Chart.yaml" }}
{{- end }}
{{- if not (regexMatch "^[a-z][a-z0-9-]{0,44}$" $name) }}
  {{- fail (printf "%q cannot begin the name of a service. Set nameOverride to at most 45 small letters, digits and hyphens, with a letter first" $name) }}
{{- end }}
{{- if not (kindIs "bool" .Values.logins.enabled) }}
  {{- fail "set logins.enabled. To keep a cluster without authentication, add --set logins.enabled=false" }}
{{- end }}
{{- if lt (int $brokers.replicas) (int $brokers.controllers) }}
  {{- fail (printf "brokers.replicas must be at least %d, because so many brokers are voters. A new cluster can have brokers.controllers=1" (int $brokers.controllers)) }}
{{- end }}
{{- range list "node.id" "broker.id" "process.roles" "listeners" "advertised.listeners" "log.dirs" "log.dir" "cluster.id" "controller.quorum.voters" "listener.security.protocol.map" "streamsocial.metrics.listener" }}
  {{- if hasKey $brokers.settings . }}
    {{- fail (printf "remove %s from brokers.settings, because the chart sets it" .) }}
  {{- end }}
{{- end }}
{{- if and .Values.platform.enabled (not .Values.platform.database.secretName) }}
  {{- fail "the platform needs platform.database.secretName: a secret with the address of a PostgreSQL" }}
{{- end }}

{{- if $external.enabled }}
  {{- if not (or .Values.logins.enabled $external.allowWithoutLogins) }}
    {{- fail "anybody outside could read and delete everything. Set logins.enabled=true, or else external.allowWithoutLogins=true" }}
  {{- end }}
  {{- if and (eq $external.type "LoadBalancer") (not (contains "{id}" $external.host)) }}
    {{- fail "each load balancer needs a name of its own. Set external.host, such as kafka-{id}.example.com" }}
  {{- end }}
  {{- if and $external.tlsSecretName (not .Values.tls.secretName) }}
    {{- fail "external.tlsSecretName needs tls.secretName, too" }}
  {{- end }}
{{- end }}

{{- /* files/prepare-change has these checks, too. Here they also hold with --no-hooks. */}}
{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
  {{- $running := .metadata.annotations | default dict }}
  {{- $controllers := get $running "streamsocial/controllers" }}
  {{- if and $controllers (ne $controllers (toString $brokers.controllers)) }}
    {{- fail (printf "brokers.controllers must stay %s" $controllers) }}
  {{- end }}
  {{- $id := get $running "streamsocial/cluster-id" }}
  {{- if and $id (ne $id (include "streamsocial.clusterId" $)) }}
    {{- fail (printf "clusterId must stay %s, because the volumes have it" $id) }}
  {{- end }}
  {{- $storage := get $running "streamsocial/storage" }}
  {{- if and $storage (ne $storage (include "streamsocial.storage" $)) }}
    {{- fail (printf "the StatefulSet makes volumes of %s, and Kubernetes cannot change that. Enlarge each claim data-%s-N, run `kubectl -n %s delete statefulset %s --cascade=orphan`, and upgrade again. See \"Expand volumes\" in docs/guides/kubernetes.md" $storage $name $.Release.Namespace $name) }}
  {{- end }}
  {{- range .spec.template.spec.volumes }}
    {{- if and (eq .name "secrets") (not $.Values.existingSecret) }}
      {{- $secret := (first .projected.sources).secret.name }}
      {{- if ne $secret $name }}
        {{- fail (printf "existingSecret=%s is missing, so revoked passwords could return. Pass your values again, or use --reuse-values. If you mean it, set existingSecret=%s" $secret $name) }}
      {{- end }}
    {{- end }}
  {{- end }}
  {{- $protocol := get $running "streamsocial/protocol" }}
  {{- if and $protocol .spec.replicas (ne $protocol (include "streamsocial.protocol" $)) }}
    {{- fail (printf "the brokers speak %s with each other, and cannot change that one by one. Check that you have passed your values; a cluster without authentication needs logins.enabled=false. If all clients may wait, stop them first: kubectl -n %s scale statefulset %s --replicas 0" $protocol $.Release.Namespace $name) }}
  {{- end }}
{{- end }}
