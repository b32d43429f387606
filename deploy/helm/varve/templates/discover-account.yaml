# SPDX-License-Identifier: Apache-2.0
{{- if include "varve.discoverOptions" . }}
{{- $name := print .Release.Name "-discover" }}
{{- $subjects := list (dict "kind" "ServiceAccount" "name" $name "namespace" .Release.Namespace) }}
{{- with .Values.remote.serviceAccountName }}
{{- /* The pods run as this account. The other one remains for pods that have not been replaced yet. */}}
{{- $subjects = append $subjects (dict "kind" "ServiceAccount" "name" . "namespace" $.Release.Namespace) }}
{{- end }}
# Only the init container of a node's pod receives this account's token.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "varve.labels" . | nindent 4 }}
automountServiceAccountToken: false
{{- if include "varve.readsService" . }}
{{- $services := list }}
{{- range $i := until (int .Values.nodes) }}
{{- $services = append $services (printf "%s-%d-external" $.Release.Name (add1 $i)) }}
{{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "varve.labels" . | nindent 4 }}
rules:
  - {apiGroups: [""], resources: [services], resourceNames: {{ toJson $services }}, verbs: [get]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "varve.labels" . | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}}
subjects: {{ toJson $subjects }}
{{- end }}
{{- if include "varve.readsMachine" . }}
{{- $global := printf "varve:%s:%s" .Release.Namespace $name }}
---
# Kubernetes nodes belong to no namespace, and a pod's node is not known in advance.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $global | quote }}
  labels: {{- include "varve.labels" . | nindent 4 }}
rules:
  - {apiGroups: [""], resources: [nodes], verbs: [get]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ $global | quote }}
  labels: {{- include "varve.labels" . | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{ $global | quote }}}
subjects: {{ toJson $subjects }}
{{- end }}
{{- end }}
