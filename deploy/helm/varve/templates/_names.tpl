{{/* SPDX-License-Identifier: Apache-2.0 */}}
{{- define "varve.labels" -}}
app.kubernetes.io/name: varve
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{/* The domain that follows a pod's name in its DNS name. */}}
{{- define "varve.domain" -}}
{{ .Release.Name }}-nodes.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{- define "varve.voters" -}}
{{- range $i := until (int .Values.voters) -}}
{{ if $i }},{{ end }}{{ add1 $i }}@{{ $.Release.Name }}-{{ add1 $i }}.{{ include "varve.domain" $ }}:7173:7172
{{- end -}}
{{- end }}

{{/* The cluster id: 16 bytes in Base64. It stays the same across upgrades. */}}
{{- define "varve.clusterId" -}}
{{ .Values.clusterId | default (printf "%s/%s" .Release.Namespace .Release.Name | sha256sum | trunc 16 | b64enc | trimSuffix "==") }}
{{- end }}

{{- define "varve.image" -}}
{{ required "set image.repository to the repository that you pushed Varve's image to" .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}
{{- end }}

{{/* They differ from the labels of nodes, so that the services and the disruption budget do not select these pods. */}}
{{- define "varve.rolloutLabels" -}}
app.kubernetes.io/name: varve-rollout
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{/* The user of a pod. OpenShift is not detected, because a pod that got another user might lose access to its volumes. */}}
{{- define "varve.user" -}}
runAsNonRoot: true
{{- if not .Values.openShift }}
runAsUser: 7171
runAsGroup: 7171
fsGroup: 7171
{{- end }}
{{- end }}
