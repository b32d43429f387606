{{/* SPDX-License-Identifier: Apache-2.0 */}}
{{/*
The specification of a pod that runs a command of "varve kubernetes". It takes root, args, and optionally readyFile
and secretsOptional.
*/}}
{{- define "varve.rolloutPod" -}}
{{- $values := .root.Values }}
{{- $secret := $values.security.secret }}
{{- $nodes := list }}
{{- range $i := until (int $values.nodes) }}
{{- $nodes = append $nodes (printf "%s-%d.%s:7171" $.root.Release.Name (add1 $i) (include "varve.domain" $.root)) }}
{{- end -}}
serviceAccountName: {{ .root.Release.Name }}-rollout
enableServiceLinks: false
{{- with $values.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ . | quote }}
  {{- end }}
{{- end }}
nodeSelector: {{ toJson $values.nodeSelector }}
tolerations: {{ toJson $values.tolerations }}
securityContext:
  {{- include "varve.user" .root | nindent 2 }}
  seccompProfile: {type: RuntimeDefault}
containers:
  - name: varve
    image: {{ include "varve.image" .root | quote }}
    imagePullPolicy: {{ $values.image.pullPolicy }}
    command: [varve, kubernetes]
    args: {{ concat .args (ternary list (list "--ca=/etc/varve-secret/ca.crt" "--admin-file=/etc/varve-secret/admin") (empty $secret)) | toJson }}
    env:
      - {name: VARVE_BOOTSTRAP, value: {{ join "," $nodes | quote }}}
      - {name: VARVE_JAVA_OPTS_TOOLS, value: "-XX:MaxRAMPercentage=50"}
    {{- with .readyFile }}
    # helm upgrade --wait and kubectl rollout status wait for this probe.
    readinessProbe:
      exec: {command: [test, -e, {{ . }}]}
      periodSeconds: 5
    {{- end }}
    resources: {{ $values.rollout.resources | default (dict "requests" (dict "cpu" "50m" "memory" "192Mi") "limits" (dict "memory" "512Mi")) | toJson }}
    terminationMessagePolicy: FallbackToLogsOnError
    securityContext:
      allowPrivilegeEscalation: false
      readOnlyRootFilesystem: true
      capabilities: {drop: [ALL]}
    volumeMounts:
      - {name: tmp, mountPath: /tmp}
      {{- if $secret }}
      - {name: secret, mountPath: /etc/varve-secret, readOnly: true}
      {{- end }}
volumes:
  - {name: tmp, emptyDir: {}}
  {{- if $secret }}
  - name: secret
    {{- if $values.certManager.enabled }}
    projected:
      defaultMode: 288 # r--r-----
      sources:
        - secret: {name: {{ include "varve.caSecret" .root | quote }}, items: [{key: ca.crt, path: ca.crt}]{{ if .secretsOptional }}, optional: true{{ end }}}
        - secret: {name: {{ $secret | quote }}, items: [{key: admin, path: admin}]{{ if .secretsOptional }}, optional: true{{ end }}}
    {{- else }}
    secret:
      secretName: {{ $secret | quote }}
      defaultMode: 288 # r--r-----
      items: [{key: ca.crt, path: ca.crt}, {key: admin, path: admin}]
      {{- if .secretsOptional }}
      optional: true
      {{- end }}
    {{- end }}
  {{- end }}
{{- end }}
