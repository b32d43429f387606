# SPDX-License-Identifier: Apache-2.0
{{- $values := .Values.monitoring }}
{{- $labels := include "varve.labels" . | fromYaml }}
{{- range $name, $value := $values.labels }}
{{- $_ := set $labels $name (toString $value) }}
{{- end }}
{{- if $values.serviceMonitor }}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ .Release.Name | quote }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{ toJson $labels }}
spec:
  selector:
    matchLabels: {{- include "varve.labels" . | nindent 6 }}
  endpoints:
    # Only the headless service has this port. It also lists the pods that are not ready, which the alerts must see.
    - port: http
      interval: {{ $values.interval | quote }}
      # A pod's address changes when it is replaced, and its name does not.
      relabelings:
        - {action: replace, sourceLabels: [__meta_kubernetes_pod_name], targetLabel: instance}
      {{- with .Values.security.secret }}
      scheme: https
      authorization:
        credentials: {name: {{ . | quote }}, key: token}
      tlsConfig:
        serverName: {{ $.Release.Name }}.{{ $.Release.Namespace }}.svc.{{ $.Values.clusterDomain }}
        ca:
          secret: {name: {{ include "varve.caSecret" $ | quote }}, key: ca.crt}
      {{- end }}
{{- end }}
{{- if $values.prometheusRule }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ .Release.Name | quote }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{ toJson $labels }}
{{- /* A chart can read only its own files, so this one is a copy of deploy/prometheus/alarms.yaml. */}}
spec: {{- .Files.Get "files/alarms.yaml" | fromYaml | toYaml | nindent 2 }}
{{- end }}
