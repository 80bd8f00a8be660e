{{- define "streamsocial.brokerPod" -}}
{{- $labels := include "streamsocial.labels" (list . "broker") | fromYaml | toJson -}}
{{- $external := .Values.external -}}
{{- $certificates := dict "tls" .Values.tls.secretName "external-tls" (ternary $external.tlsSecretName "" $external.enabled) -}}
{{- $joinDelay := int .Values.brokers.joinDelaySeconds -}}
metadata:
  labels: {{ include "streamsocial.podLabels" (list . "broker") }}
  annotations:
    {{- $files := print (include "streamsocial.serverProperties" .) (.Files.Get "files/start-node") }}
    {{- $own := dict "streamsocial/settings" (sha256sum $files) "kubectl.kubernetes.io/default-container" "broker" }}
    {{- merge $own .Values.pods.annotations | toYaml | nindent 4 }}
spec:
  {{- include "streamsocial.pod" (list . .Values.brokers) | nindent 2 }}
  {{- if or .Values.racks.enabled .Values.brokers.serviceAccountName }}
  serviceAccountName: {{ .Values.brokers.serviceAccountName | default (include "streamsocial.name" .) | quote }}
  {{- end }}
  affinity:
    podAntiAffinity:
      {{- if .Values.brokers.onePerMachine }}
      requiredDuringSchedulingIgnoredDuringExecution:
        - {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {{ $labels }}}}
      {{- else }}
      preferredDuringSchedulingIgnoredDuringExecution:
        - weight: 100
          podAffinityTerm: {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {{ $labels }}}}
      {{- end }}
  {{- if .Values.racks.enabled }}
  topologySpreadConstraints:
    {{- /* Kubernetes takes only one strict rule for a label. The voters get it, and they are brokers, too. */}}
    {{- if .Values.racks.spreadVoters }}
    - topologyKey: {{ .Values.racks.label }}
      maxSkew: 1
      whenUnsatisfiable: DoNotSchedule
      labelSelector:
        matchLabels: {{ $labels }}
        matchExpressions:
          - key: statefulset.kubernetes.io/pod-name
            operator: In
            values:
              {{- range until (int .Values.brokers.controllers) }}
              - {{ include "streamsocial.name" $ }}-{{ . }}
              {{- end }}
    {{- end }}
    - topologyKey: {{ .Values.racks.label }}
      maxSkew: 1
      whenUnsatisfiable: {{ if .Values.racks.spreadVoters }}ScheduleAnyway{{ else }}DoNotSchedule{{ end }}
      labelSelector: {matchLabels: {{ $labels }}}
  initContainers:
    - name: find-rack
      {{- include "streamsocial.container" . | nindent 6 }}
      args: [bash, /etc/streamsocial/settings/find-rack]
      env:
        - {name: NODE_NAME, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
        - {name: RACK_LABEL, value: {{ quote .Values.racks.label }}}
        - {name: RACK_FILE, value: /tmp/rack}
      resources: {{ toJson .Values.brokers.resources }}
      volumeMounts:
        {{- include "streamsocial.clientMounts" . | nindent 8 }}
        - {name: account, mountPath: /var/run/secrets/account, readOnly: true}
  {{- end }}
  containers:
    - name: broker
      {{- include "streamsocial.container" . | nindent 6 }}
      args: [bash, /etc/streamsocial/settings/start-node]
      env:
        {{- include "streamsocial.clientEnv" . | nindent 8 }}
        - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
        - {name: DOMAIN, value: {{ include "streamsocial.domain" . | quote }}}
        - {name: CONTROLLERS, value: {{ quote .Values.brokers.controllers }}}
        - {name: JOIN_DELAY_SECONDS, value: {{ quote $joinDelay }}}
        - {name: VOLUME, value: /var/lib/streamsocial}
        {{- if .Values.racks.enabled }}
        - {name: RACK_FILE, value: /tmp/rack}
        {{- end }}
        {{- if $external.enabled }}
        {{- if $external.host }}
        - {name: EXTERNAL_HOST, value: {{ quote $external.host }}}
        {{- else }}
        - {name: EXTERNAL_HOST, valueFrom: {fieldRef: {fieldPath: status.hostIP}}}
        {{- end }}
        {{- if eq $external.type "NodePort" }}
        - {name: FIRST_NODE_PORT, value: {{ quote $external.firstNodePort }}}
        {{- end }}
        {{- end }}
        {{- include "streamsocial.entries" .Values.brokers.env | indent 8 }}
      ports:
        - {name: clients, containerPort: 9092}
        - {name: metrics, containerPort: 9404}
      startupProbe:
        httpGet: {path: /health/live, port: metrics}
        periodSeconds: 1
        timeoutSeconds: 12
        failureThreshold: {{ add $joinDelay 60 }}
      # Rolling updates and the disruption budget wait for this probe.
      readinessProbe:
        httpGet: {path: /health/in-sync, port: metrics}
        periodSeconds: 2
        timeoutSeconds: 2
      livenessProbe:
        httpGet: {path: /health/live, port: metrics}
        # The broker itself waits 10 s for its loops.
        timeoutSeconds: 12
      resources: {{ toJson .Values.brokers.resources }}
      volumeMounts:
        {{- include "streamsocial.clientMounts" . | nindent 8 }}
        - {name: data, mountPath: /var/lib/streamsocial}
        {{- range $volume, $secret := $certificates }}
        {{- if $secret }}
        - {name: {{ $volume }}, mountPath: /etc/streamsocial/{{ $volume }}, readOnly: true}
        {{- end }}
        {{- end }}
        {{- include "streamsocial.entries" .Values.brokers.volumeMounts | indent 8 }}
  volumes:
    {{- include "streamsocial.clientVolumes" (list . "node-password") | nindent 4 }}
    {{- range $volume, $secret := $certificates }}
    {{- if $secret }}
    - {name: {{ $volume }}, secret: {secretName: {{ quote $secret }}}}
    {{- end }}
    {{- end }}
    {{- if .Values.racks.enabled }}
    - name: account
      projected:
        sources:
          - serviceAccountToken: {path: token}
          - configMap: {name: kube-root-ca.crt}
    {{- end }}
    {{- include "streamsocial.entries" .Values.brokers.volumes | indent 4 }}
{{- end }}
