# SPDX-License-Identifier: Apache-2.0
{{- if eq .Values.updateStrategy "RollingUpdate" }}
{{- $readyFile := "/tmp/complete" }}
{{- $args := list "rollout" .Release.Name "--ready-file" $readyFile }}
{{- if .Values.rollout.allowDowntime }}
{{- $args = append $args "--allow-downtime" }}
{{- end }}
# Replaces the outdated pods of the StatefulSet, each only while the quorum and every minimum ISR hold without its node.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ .Release.Name }}-rollout
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "varve.rolloutLabels" . | nindent 4 }}
spec:
  replicas: 1
  strategy: {type: Recreate}
  # The pod is ready when the rollout is complete, which may take hours with many nodes.
  progressDeadlineSeconds: 86400
  selector:
    matchLabels: {{- include "varve.rolloutLabels" . | nindent 6 }}
  template:
    metadata:
      labels: {{- include "varve.rolloutLabels" . | nindent 8 }}
      annotations:
        # A changed StatefulSet gets a new rollout pod, so that the previous pod's readiness does not end helm upgrade --wait.
        checksum/statefulset: {{ include (print .Template.BasePath "/statefulset.yaml") . | sha256sum | quote }}
    spec: {{- include "varve.rolloutPod" (dict "root" . "args" $args "readyFile" $readyFile) | nindent 6 }}
{{- end }}
