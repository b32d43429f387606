# SPDX-License-Identifier: Apache-2.0
{{- $pods := list }}
{{- range $i := until (int .Values.nodes) }}
{{- $pods = append $pods (printf "%s-%d" $.Release.Name (add1 $i)) }}
{{- end }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ .Release.Name }}-rollout
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "varve.rolloutLabels" . | nindent 4 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ .Release.Name }}-rollout
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "varve.rolloutLabels" . | nindent 4 }}
rules:
  - {apiGroups: [apps], resources: [statefulsets], resourceNames: [{{ .Release.Name | quote }}], verbs: [get]}
  {{- if eq .Values.updateStrategy "RollingUpdate" }}
  - {apiGroups: [""], resources: [pods], resourceNames: {{ toJson $pods }}, verbs: [get, delete]}
  - {apiGroups: [""], resources: [pods/eviction], resourceNames: {{ toJson $pods }}, verbs: [create]}
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ .Release.Name }}-rollout
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "varve.rolloutLabels" . | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ .Release.Name }}-rollout}
subjects:
  - {kind: ServiceAccount, name: {{ .Release.Name }}-rollout, namespace: {{ .Release.Namespace | quote }}}
