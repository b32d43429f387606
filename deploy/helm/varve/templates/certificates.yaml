# SPDX-License-Identifier: Apache-2.0
{{- $values := .Values.certManager }}
{{- if and $values.enabled .Values.security.open }}
{{- fail "certManager.enabled needs security.secret, with the keys admin and token, because security.open disables TLS" }}
{{- end }}
{{- if and $values.createCa (or (not $values.enabled) $values.issuerRef.name) }}
{{- fail "certManager.createCa needs certManager.enabled, and replaces certManager.issuerRef" }}
{{- end }}
{{- $issuer := $values.issuerRef }}
{{- if $values.createCa }}
{{- $ca := print .Release.Name "-ca" }}
{{- $issuer = dict "kind" "Issuer" "name" $ca }}
{{- range $name, $spec := dict (print $ca "-signer") (dict "selfSigned" dict) $ca (dict "ca" (dict "secretName" $ca)) }}
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: {{ $name }}
  namespace: {{ $.Release.Namespace | quote }}
  labels: {{- include "varve.labels" $ | nindent 4 }}
spec: {{ toJson $spec }}
{{- end }}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ $ca }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "varve.labels" . | nindent 4 }}
spec:
  isCA: true
  secretName: {{ $ca }}
  commonName: {{ $ca }}
  issuerRef: {kind: Issuer, name: {{ $ca }}-signer}
  duration: 87600h
  # Nodes get a renewed CA one by one, with their own certificates. They keep trusting each other only if its key stays.
  privateKey: {algorithm: ECDSA, rotationPolicy: Never}
{{- end }}
{{- if and $values.enabled $issuer.name }}
{{- $external := include "varve.external" . | fromYaml }}
{{- $namesExternal := and $external (not $external.tlsSecret) }}
{{- if and $namesExternal $external.discoverHost (not $values.extraNames) }}
{{- fail "a certificate cannot name an address that is discovered later: set external.domain or external.hosts, or list the addresses or a wildcard in certManager.extraNames" }}
{{- end }}
{{- $suffix := printf "%s.svc.%s" .Release.Namespace .Values.clusterDomain }}
{{- range $node := untilStep 1 (int (add1 .Values.nodes)) 1 }}
{{- $pod := printf "%s-%d" $.Release.Name $node }}
{{- $names := list (printf "%s.%s" $pod (include "varve.domain" $)) (printf "%s.%s" $.Release.Name $suffix) "localhost" "127.0.0.1" }}
{{- if include "varve.mqttPorts" $ }}
{{- $names = append $names (printf "%s-mqtt.%s" $.Release.Name $suffix) }}
{{- end }}
{{- if $namesExternal }}
{{- $names = append $names (include "varve.externalHost" (dict "root" $ "node" $node)) }}
{{- if and $external.bootstrap $.Values.external.domain }}
{{- $names = append $names (printf "%s.%s" $.Release.Name $.Values.external.domain) }}
{{- end }}
{{- end }}
{{- $hosts := list }}
{{- $addresses := list }}
{{- range concat $names $values.extraNames | compact | uniq }}
{{- if regexMatch "^[0-9.]+$|:" . }}
{{- $addresses = append $addresses . }}
{{- else }}
{{- $hosts = append $hosts . }}
{{- end }}
{{- end }}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ $pod }}
  namespace: {{ $.Release.Namespace | quote }}
  labels: {{- include "varve.labels" $ | nindent 4 }}
spec:
  secretName: {{ $pod }}-tls
  issuerRef: {{ toJson $issuer }}
  commonName: {{ $pod }}
  dnsNames: {{ toJson $hosts }}
  ipAddresses: {{ toJson $addresses }}
  # This name authenticates the node to the others, to which it is both a server and a client.
  uris: ["varve:node:{{ $node }}"]
  usages: [digital signature, key encipherment, server auth, client auth]
  privateKey: {algorithm: {{ $values.keyAlgorithm }}, rotationPolicy: Always}
  {{- with $values.duration }}
  duration: {{ . | quote }}
  {{- end }}
{{- end }}
{{- end }}
