{{/* The lines that nodes and clients share. */}}
{{- define "streamsocial.commonProperties" -}}
config.providers=directory,env
config.providers.directory.class=org.apache.kafka.common.config.provider.DirectoryConfigProvider
config.providers.env.class=org.apache.kafka.common.config.provider.EnvVarConfigProvider
{{- if and .Values.tls.secretName .Values.tls.authorityKey }}
ssl.truststore.type=PEM
ssl.truststore.location=/etc/streamsocial/secrets/authority.pem
{{- end }}
{{- end }}

{{- define "streamsocial.clientProperties" -}}
{{ include "streamsocial.commonProperties" . }}
bootstrap.servers={{ include "streamsocial.bootstrap" . }}
security.protocol={{ include "streamsocial.protocol" . }}
{{- if .Values.logins.enabled }}
sasl.mechanism=SCRAM-SHA-512
sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required \
  username="admin" password="${directory:/etc/streamsocial/secrets:admin-password}";
{{- end }}
{{- end }}

{{/* Nothing here depends on brokers.replicas, so that a new number restarts no broker. files/start-node adds the rest. */}}
{{- define "streamsocial.serverProperties" -}}
{{- $protocol := include "streamsocial.protocol" . -}}
{{ include "streamsocial.commonProperties" . }}
cluster.id={{ include "streamsocial.clusterId" . }}
controller.quorum.voters=
{{- range $id := until (int .Values.brokers.controllers) -}}
{{ if $id }},{{ end }}{{ $id }}@{{ include "streamsocial.name" $ }}-{{ $id }}.{{ include "streamsocial.domain" $ }}:9102
{{- end }}
listener.security.protocol.map=CLIENTS:{{ $protocol }},EXTERNAL:{{ $protocol }},NODES:{{ $protocol }},CONTROLLER:{{ $protocol }}
inter.broker.listener.name=NODES
{{- /* A value that was not given gets no line, so that the brokers notice when it is forgotten. */}}
{{- if kindIs "string" .Values.tls.secretName }}
security.inter.broker.protocol={{ $protocol }}
{{- end }}
streamsocial.metrics.listener=0.0.0.0:9404
{{- if not (hasKey .Values.brokers.settings "log.flush.interval.messages") }}
log.flush.interval.messages={{ eq (toString .Values.brokers.sync) "false" | ternary "9223372036854775807" "1" }}
{{- end }}
{{- if .Values.tls.secretName }}
ssl.keystore.location=/etc/streamsocial/tls
{{- if and .Values.external.enabled .Values.external.tlsSecretName }}
listener.name.external.ssl.keystore.location=/etc/streamsocial/external-tls
{{- end }}
{{- end }}
{{- if .Values.logins.enabled }}
{{- $module := "org.apache.kafka.common.security.scram.ScramLoginModule required" }}
{{- $node := "\"${directory:/etc/streamsocial/secrets:node-password}\"" }}
authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
super.users=User:admin;User:node
{{- range ternary (list "clients" "external") (list "clients") .Values.external.enabled }}
listener.name.{{ . }}.scram-sha-512.sasl.jaas.config={{ $module }} \
  user_admin="${directory:/etc/streamsocial/secrets:admin-password}";
{{- end }}
{{- /* All pods have the same certificate, and its authority may sign for others. So nodes log in with a password. */}}
{{- range list "nodes" "controller" }}
listener.name.{{ . }}.scram-sha-512.sasl.jaas.config={{ $module }} \
  username="node" password={{ $node }} user_node={{ $node }};
{{- end }}
{{- else if not (hasKey .Values.brokers.settings "authorizer.class.name") }}
authorizer.class.name=
{{- end }}
{{- range $name, $value := .Values.brokers.settings }}
{{- /* As JSON, because Helm would print a large number with an exponent. */}}
{{- $text := kindIs "string" $value | ternary (toString $value) (toJson $value) }}
{{- if eq $name "super.users" }}{{ $text = print "User:admin;User:node;" $text }}{{ end }}
{{ $name }}={{ $text | replace "\\" "\\\\" | replace "\n" "\\n" }}
{{- end }}
{{- end }}
