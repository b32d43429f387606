{{/* SPDX-License-Identifier: Apache-2.0 */}}
{{/*
What follows from the section "external", as YAML; empty while it is disabled.
discoverHost and discoverPorts say what a pod must ask the API server.
*/}}
{{- define "varve.external" -}}
{{- with .Values.external }}
{{- if .enabled }}
{{- $type := .type }}
{{- $isNodePort := eq $type "NodePort" }}
{{- $discoverHost := not (or .hosts .domain) }}
{{- $nodes := int $.Values.nodes }}
{{- $grpc := int .nodePorts.grpc }}
{{- $kafka := int .nodePorts.kafka }}
{{- if and .hosts .domain }}
{{- fail "set either external.hosts or external.domain, but not both" }}
{{- end }}
{{- if and .hosts (lt (len .hosts) $nodes) }}
{{- fail (printf "external.hosts has %d hosts for %d nodes: list one for each node" (len .hosts) $nodes) }}
{{- end }}
{{- if or $grpc $kafka }}
{{- if not $isNodePort }}
{{- fail "external.nodePorts needs external.type=NodePort" }}
{{- end }}
{{- if or (not (and $grpc $kafka)) (le (sub (max $grpc $kafka) (min $grpc $kafka)) $nodes) }}
{{- fail (printf "external.nodePorts has grpc=%d and kafka=%d: set both, more than %d apart, because node N adds N to them" $grpc $kafka $nodes) }}
{{- end }}
{{- end }}
{{- if gt (len (printf "%s-%d-external" $.Release.Name $nodes)) 63 }}
{{- fail (printf "%s-%d-external cannot name a service, which has at most 63 characters: use a shorter release name" $.Release.Name $nodes) }}
{{- end }}
{{- if and .tlsSecret $.Values.security.open }}
{{- fail "external.tlsSecret needs security.secret, because security.open disables TLS" }}
{{- end }}
type: {{ $type }}
grpcNodePort: {{ $grpc }}
kafkaNodePort: {{ $kafka }}
discoverHost: {{ $discoverHost }}
discoverPorts: {{ and $isNodePort (not $grpc) }}
machineAddress: {{ ternary .machineAddress "" (and $isNodePort $discoverHost) | quote }}
{{- /* With Local, a node port answers only on the pod's own machine, which a given host need not be. */}}
trafficPolicy: {{ .trafficPolicy | default (ternary "Cluster" "Local" (and $isNodePort (not $discoverHost))) }}
bootstrap: {{ .bootstrap }}
tlsSecret: {{ .tlsSecret | quote }}
{{- end }}
{{- end }}
{{- end }}

{{/* The external host that the values give to a node, or nothing. It takes root and node. */}}
{{- define "varve.externalHost" -}}
{{- $external := .root.Values.external }}
{{- if $external.hosts }}
{{- index $external.hosts (sub .node 1) }}
{{- else if $external.domain }}
{{- printf "%s-%d.%s" .root.Release.Name .node $external.domain }}
{{- end }}
{{- end }}

{{/* The options of "varve kubernetes discover", one on each line; empty if a pod needs nothing from the API server. */}}
{{- define "varve.discoverOptions" -}}
{{- $external := include "varve.external" . | fromYaml }}
{{- if .Values.rack.enabled }}
- --rack-label={{ .Values.rack.label }}
{{- end }}
{{- if $external.machineAddress }}
- --machine-address={{ $external.machineAddress }}
{{- end }}
{{- if include "varve.readsMachine" . }}
- --machine=$(MACHINE)
{{- end }}
{{- if include "varve.readsService" . }}
- --service=$(POD)-external
{{- end }}
{{- end }}

{{/* Not empty if a pod must read its Kubernetes node. */}}
{{- define "varve.readsMachine" -}}
{{- if or .Values.rack.enabled (include "varve.external" . | fromYaml).machineAddress }}true{{ end }}
{{- end }}

{{/* Not empty if a pod must read its external service. */}}
{{- define "varve.readsService" -}}
{{- $external := include "varve.external" . | fromYaml }}
{{- if or $external.discoverPorts (and $external.discoverHost (not $external.machineAddress)) }}true{{ end }}
{{- end }}
