# SPDX-License-Identifier: Apache-2.0
{{- $replicas := lookup "apps/v1" "StatefulSet" .Release.Namespace .Release.Name | dig "spec" "replicas" 0 | int }}
{{- $isLower := gt $replicas (int .Values.nodes) }}
# Kubernetes deletes surplus pods at once, so this hook fails an upgrade or a rollback that would delete a node in use.
# A rollback runs the hooks that were stored with its target revision, so every revision must include this one.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ .Release.Name }}-scale
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "varve.rolloutLabels" . | nindent 4 }}
  annotations:
    helm.sh/hook: {{ ternary "pre-install,pre-upgrade,pre-rollback" "pre-rollback" $isLower }}
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-failed
    # Argo CD renders without lookup, so it runs this job in every sync, after its account and before all other resources.
    # In the first sync, the secrets may not exist yet, and the job does not need them.
    argocd.argoproj.io/hook: Sync
    argocd.argoproj.io/hook-delete-policy: BeforeHookCreation,HookSucceeded
    argocd.argoproj.io/sync-wave: "-1"
spec:
  backoffLimit: 0
  ttlSecondsAfterFinished: 3600
  template:
    spec:
      restartPolicy: Never
      {{- include "varve.rolloutPod" (dict "root" . "secretsOptional" true "args" (list "check-scale" .Release.Name (toString (int .Values.nodes)))) | nindent 6 }}
