{{- $labels := include "streamsocial.labels" (list . "broker") }}
{{- $external := .Values.external }}
# Any broker that is in sync.
apiVersion: v1
kind: Service
metadata:
  {{- include "streamsocial.metadata" (list . "broker" "") | nindent 2 }}
spec:
  {{- include "streamsocial.addressFamilies" $ | indent 2 }}
  selector:
    {{- $labels | nindent 4 }}
  ports: [{name: clients, port: 9092}]
{{- range $id := until (int .Values.brokers.replicas) }}
{{- $selector := printf "%s\nstatefulset.kubernetes.io/pod-name: %s-%d" $labels (include "streamsocial.name" $) $id }}
---
# A broker keeps this address when its pod is replaced. With a headless service, nodes and clients would call the old
# pod until their name servers forget it.
apiVersion: v1
kind: Service
metadata:
  {{- include "streamsocial.metadata" (list $ "broker" (printf "-%d" $id)) | nindent 2 }}
spec:
  {{- include "streamsocial.addressFamilies" $ | indent 2 }}
  publishNotReadyAddresses: true
  selector:
    {{- $selector | nindent 4 }}
  ports:
    - {name: clients, port: 9092}
    - {name: controller, port: 9102}
    - {name: nodes, port: 9112}
    - {name: metrics, port: 9404}
{{- if $external.enabled }}
---
apiVersion: v1
kind: Service
metadata:
  {{- include "streamsocial.metadata" (list $ "broker" (printf "-%d-external" $id)) | nindent 2 }}
  annotations: {{ toJson $external.annotations | replace "{id}" (toString $id) }}
spec:
  {{- include "streamsocial.addressFamilies" $ | indent 2 }}
  type: {{ $external.type }}
  publishNotReadyAddresses: true
  selector:
    {{- $selector | nindent 4 }}
  ports:
    - name: external
      port: 9094
      {{- if eq $external.type "NodePort" }}
      nodePort: {{ add $external.firstNodePort $id }}
      {{- end }}
{{- end }}
{{- end }}
