# SPDX-License-Identifier: Apache-2.0
{{- with $external := include "varve.external" . | fromYaml }}
{{- $values := $.Values.external }}
{{- /* Number 0 is the bootstrap service, which leads to any ready node. */}}
{{- range $node := untilStep (ternary 0 1 $external.bootstrap) (int (add1 $.Values.nodes)) 1 }}
{{- $name := ternary $.Release.Name (printf "%s-%d" $.Release.Name $node) (eq $node 0) }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-external
  namespace: {{ $.Release.Namespace | quote }}
  labels: {{- include "varve.labels" $ | nindent 4 }}
  {{- with $values.annotations }}
  annotations:
    {{- range $key, $value := . }}
    {{ $key }}: {{ toString $value | replace "{name}" $name | quote }}
    {{- end }}
  {{- end }}
spec:
  type: {{ $external.type }}
  {{- /* A client may bootstrap through any machine, also one without a node. */}}
  externalTrafficPolicy: {{ ternary "Cluster" $external.trafficPolicy (and (eq $node 0) (eq $external.type "NodePort")) }}
  {{- if eq $external.type "LoadBalancer" }}
  {{- with $values.loadBalancerClass }}
  loadBalancerClass: {{ . | quote }}
  {{- end }}
  {{- with $values.sourceRanges }}
  loadBalancerSourceRanges: {{ toJson . }}
  {{- end }}
  {{- end }}
  {{- if $node }}
  # A restarted node leads partitions and coordinates groups before all of its replicas have caught up.
  publishNotReadyAddresses: true
  {{- end }}
  selector:
    {{- include "varve.labels" $ | nindent 4 }}
    {{- if $node }}
    statefulset.kubernetes.io/pod-name: {{ $name }}
    {{- end }}
  # The target ports are named, so that a pod receives no connections until it has the listeners.
  ports:
    - {name: grpc, port: 7171, targetPort: grpc-external{{ with $external.grpcNodePort }}, nodePort: {{ add . $node }}{{ end }}}
    - {name: kafka, port: 9092, targetPort: kafka-external{{ with $external.kafkaNodePort }}, nodePort: {{ add . $node }}{{ end }}}
{{- end }}
{{- end }}
