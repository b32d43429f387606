# SPDX-License-Identifier: Apache-2.0
# What clients ask first.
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
---
# A name for each node.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-nodes
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "varve.labels" . | nindent 4 }}
spec:
  clusterIP: None
  # No voter is ready before it has found the others.
  publishNotReadyAddresses: true
  selector: {{- include "varve.labels" . | nindent 4 }}
  ports:
    - {name: grpc, port: 7171}
    - {name: kafka, port: 9092}
    - {name: peer, port: 7172}
    - {name: raft, port: 7173}
    - {name: http, port: 7180}
