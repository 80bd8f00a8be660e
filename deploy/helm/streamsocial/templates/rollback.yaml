{{- /*
A rollback without hooks runs nothing of this chart, so only the API server can refuse one to a revision that lacks
existingSecret. The chart's own secret outlives its use, with the passwords of that time.
*/}}
{{- if include "streamsocial.hasPolicies" . }}
{{- $name := include "streamsocial.name" . }}
{{- $policy := printf "streamsocial.%s.%s.rollback" .Release.Namespace $name }}
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {name: {{ $policy }}}
spec:
  matchConstraints:
    namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: {{ quote .Release.Namespace }}}}
    objectSelector: {matchLabels: {app.kubernetes.io/name: streamsocial, app.kubernetes.io/instance: {{ quote $name }}}}
    resourceRules:
      - apiGroups: [apps]
        apiVersions: [v1]
        operations: [UPDATE]
        resources: [statefulsets, deployments]
        resourceNames: [{{ quote $name }}, {{ $name }}-dashboard, {{ $name }}-platform]
  variables:
    - name: pods
      expression: "[dyn(oldObject), dyn(object)].map(one, one.spec.template)"
    - name: secrets
      expression: variables.pods.map(pod, pod.spec.volumes.filter(one, one.name == 'secrets')[0].projected.sources[0].secret.name)
  validations:
    - expression: >-
        variables.secrets[1] != '{{ $name }}' || variables.secrets[0] == '{{ $name }}' ||
        object.metadata.?annotations[?'streamsocial/existing-secret'].orValue('') == '{{ $name }}'
      message: this revision lacks existingSecret, so revoked passwords could return. Run `helm upgrade` with all your values
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {name: {{ $policy }}}
spec:
  policyName: {{ $policy }}
  validationActions: [Deny]
{{- end }}
