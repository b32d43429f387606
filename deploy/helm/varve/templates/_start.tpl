{{/* SPDX-License-Identifier: Apache-2.0 */}}
{{/*
The shell commands that derive the settings in which the pods differ; empty if there are none.
*/}}
{{- define "varve.start" -}}
{{- if .Values.security.secret }}
{{- $directory := ternary "/etc/varve-tls" "/etc/varve-secret" .Values.certManager.enabled }}
mkdir -p /tmp/tls
ln -sf {{ $directory }}/{{ if and .Values.certManager.enabled (not .Values.certManager.caSecret) }}"ca-${VARVE_NODE_NODE_ID}.crt"{{ else }}ca.crt{{ end }} /tmp/tls/ca.crt
ln -sf "{{ $directory }}/node-${VARVE_NODE_NODE_ID}.crt" /tmp/tls/tls.crt
ln -sf "{{ $directory }}/node-${VARVE_NODE_NODE_ID}.key" /tmp/tls/tls.key
{{- end }}
{{- if .Values.rack.enabled }}
read -r VARVE_NODE_NODE_RACK </run/varve/rack
export VARVE_NODE_NODE_RACK
{{- end }}
{{- with include "varve.external" . | fromYaml }}
{{- if .discoverHost }}
read -r host </run/varve/host
{{- else if $.Values.external.hosts }}
hosts=({{ join " " $.Values.external.hosts }})
host=${hosts[VARVE_NODE_NODE_ID - 1]}
{{- else }}
host=$POD.{{ $.Values.external.domain }}
{{- end }}
[[ $host != *:* ]] || host=[$host]
{{- if .discoverPorts }}
read -r grpc </run/varve/grpc-port
read -r kafka </run/varve/kafka-port
{{- else if .grpcNodePort }}
((grpc = {{ .grpcNodePort }} + VARVE_NODE_NODE_ID, kafka = {{ .kafkaNodePort }} + VARVE_NODE_NODE_ID))
{{- else }}
grpc=7171 kafka=9092
{{- end }}
{{- $options := ternary "" "?tls.directory=/etc/varve-external-tls" (empty .tlsSecret) }}
VARVE_NODE_LISTENERS+=",external=0.0.0.0:7174@$host:$grpc{{ $options }}"
VARVE_NODE_LISTENERS+=",kafka-external:kafka=0.0.0.0:9094@$host:$kafka{{ $options }}"
{{- end }}
{{- end }}

{{/* The secret whose ca.crt verifies the nodes, for pods other than the nodes. */}}
{{- define "varve.caSecret" -}}
{{- if .Values.certManager.enabled }}
{{- .Values.certManager.caSecret | default (print .Release.Name "-1-tls") }}
{{- else }}
{{- .Values.security.secret }}
{{- end }}
{{- end }}
