{{/* SPDX-License-Identifier: Apache-2.0 */}}
{{/* The port of each enabled MQTT protocol, as YAML. */}}
{{- define "varve.mqttPorts" -}}
{{- if .Values.mqtt.enabled }}
mqtt: {{ ternary 1883 8883 .Values.security.open }}
{{- end }}
{{- if .Values.mqtt.webSocket }}
mqtt-ws: {{ ternary 8083 8084 .Values.security.open }}
{{- end }}
{{- end }}

{{/* The MQTT listeners, to be appended to VARVE_NODE_LISTENERS. */}}
{{- define "varve.mqttListeners" -}}
{{- range $protocol, $port := include "varve.mqttPorts" . | fromYaml -}}
{{- $limit := $.Values.mqtt.connectionsPerAddress -}}
,{{ $protocol }}:{{ $protocol }}=0.0.0.0:{{ $port }}{{ if not (kindIs "invalid" $limit) }}?connections.per.address={{ int $limit }}{{ end }}
{{- end -}}
{{- end }}
