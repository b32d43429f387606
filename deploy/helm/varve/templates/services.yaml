# SPDX-License-Identifier: Apache-2.0
# The bootstrap address for clients.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name | quote }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "varve.labels" . | nindent 4 }}
spec:
  selector: {{- include "varve.labels" . | nindent 4 }}
  ports:
    - {name: grpc, port: 7171}
    - {name: kafka, port: 9092}
    {{- if .Values.schemaRegistry.enabled }}
    # The target port is named, so that a pod receives no requests until it has the listener.
    - {name: schemas, port: 8081, targetPort: schemas}
    {{- end }}
    {{- if (.Values.httpApi).enabled }}
    - {name: http-api, port: 8082, targetPort: http-api}
    {{- end }}
---
# A headless service, which gives each node a DNS name.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-nodes
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "varve.labels" . | nindent 4 }}
spec:
  clusterIP: None
  # Voters must resolve each other's names before any of them can become ready.
  publishNotReadyAddresses: true
  selector: {{- include "varve.labels" . | nindent 4 }}
  ports:
    - {name: grpc, port: 7171}
    - {name: kafka, port: 9092}
    - {name: peer, port: 7172}
    - {name: raft, port: 7173}
    - {name: http, port: 7180}
{{- with include "varve.mqttPorts" . | fromYaml }}
---
# Any node serves any MQTT client, so this service can be exposed without the other ports.
apiVersion: v1
kind: Service
metadata:
  name: {{ $.Release.Name }}-mqtt
  namespace: {{ $.Release.Namespace | quote }}
  labels: {{- include "varve.labels" $ | nindent 4 }}
  {{- with $.Values.mqtt.service.annotations }}
  annotations:
    {{- range $name, $value := . }}
    {{ $name }}: {{ $value | quote }}
    {{- end }}
  {{- end }}
spec:
  type: {{ $.Values.mqtt.service.type }}
  selector: {{- include "varve.labels" $ | nindent 4 }}
  # The target ports are named, so that a pod receives no connections until it has the listener.
  ports:
    {{- range $name, $port := . }}
    - {name: {{ $name }}, port: {{ $port }}, targetPort: {{ $name }}}
    {{- end }}
{{- end }}
