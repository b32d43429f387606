# SPDX-License-Identifier: Apache-2.0
{{- $replicas := lookup "apps/v1" "StatefulSet" .Release.Namespace .Release.Name | dig "spec" "replicas" 0 | int }}
{{- $isLower := and .Release.IsUpgrade (gt $replicas (int .Values.nodes)) }}
{{- if and $isLower (not (lookup "v1" "ServiceAccount" .Release.Namespace (print .Release.Name "-rollout"))) }}
{{- fail (printf "the installed chart cannot check whether going from %d to %d nodes is safe: upgrade with nodes=%d first" $replicas (int .Values.nodes) $replicas) }}
{{- end }}
# Kubernetes deletes surplus pods at once, so this hook fails an upgrade or a rollback that would delete a node in use.
# A rollback runs the hooks that were stored with its target revision, so every revision must include this one.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ .Release.Name }}-scale
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "varve.rolloutLabels" . | nindent 4 }}
  annotations:
    helm.sh/hook: {{ ternary "pre-upgrade,pre-rollback" "pre-rollback" $isLower }}
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-failed
spec:
  backoffLimit: 0
  ttlSecondsAfterFinished: 3600
  template:
    spec:
      restartPolicy: Never
      {{- include "varve.rolloutPod" (dict "root" . "args" (list "check-scale" .Release.Name (toString (int .Values.nodes)))) | nindent 6 }}
