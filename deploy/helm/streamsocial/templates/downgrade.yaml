{{- /*
A revision from before 0.6 contains the passwords of its time, and checks no values. A rollback to it runs nothing of
this chart, so only the API server can refuse it. The rules look for content that such a revision overwrites, because a
repeated rollback removes no fields.
*/}}
{{- if include "streamsocial.hasPolicies" . }}
{{- $name := include "streamsocial.name" . }}
{{- $policy := printf "streamsocial.%s.%s.downgrade" .Release.Namespace $name }}
{{- $advice := "Run `helm upgrade` with the chart that you want and all your values" }}
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {name: {{ $policy }}}
spec:
  matchConstraints:
    namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: {{ quote .Release.Namespace }}}}
    objectSelector: {matchLabels: {app.kubernetes.io/name: streamsocial, app.kubernetes.io/instance: {{ quote $name }}}}
    resourceRules:
      - {apiGroups: [""], apiVersions: [v1], operations: [UPDATE], resources: [secrets, configmaps], resourceNames: [{{ quote $name }}]}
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
    - name: files
      expression: "[dyn(oldObject), dyn(object)].map(one, one.data)"
    - name: dropped
      expression: >-
        variables.files[0]['server.properties'].findAll(r'{{ include "streamsocial.guardedSettings" . }}').filter(line,
        !variables.files[1]['server.properties'].contains('\n' + (line.contains('protocol.map') ? line : line.find('[^=]*='))))
  validations:
    - expression: >-
        request.kind.kind != 'Secret' || !has(request.options.fieldManager) ||
        !request.options.fieldManager.contains('helm') || variables.files[0] == variables.files[1]
      message: this revision would restore revoked passwords. {{ $advice }}
    # This also holds for a rollback without hooks to a revision of this chart.
    - expression: >-
        request.kind.group != 'apps' || variables.secrets[1] != '{{ $name }}' || variables.secrets[0] == '{{ $name }}' ||
        !variables.pods[0].metadata.annotations['streamsocial/settings'].startsWith('sha256:') ||
        object.metadata.?annotations[?'streamsocial/existing-secret'].orValue('') == '{{ $name }}'
      message: this revision lacks existingSecret, so revoked passwords could return. {{ $advice }}
    - expression: >-
        request.kind.kind != 'ConfigMap' ||
        variables.files.map(files, files['start-node'].contains('check-values')) != [true, false] || size(variables.dropped) == 0
      messageExpression: >-
        'this revision lacks ' + variables.dropped[0] + ', so it could delete or expose data. {{ $advice }}'
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {name: {{ $policy }}}
spec:
  policyName: {{ $policy }}
  validationActions: [Deny]
{{- end }}
