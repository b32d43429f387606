# SPDX-License-Identifier: Apache-2.0
image:
  # Where you have pushed what Varve's Dockerfile makes. Required.
  repository: ""
  # The chart's appVersion unless set.
  tag: ""
  pullPolicy: IfNotPresent
  pullSecrets: []

# Before you lower it: varve broker remove, for the nodes with the highest numbers.
nodes: 3
# So many of the first nodes vote in a new cluster: 1, 3 or 5. Leave it afterwards; varve quorum changes who votes.
voters: 3
# Made of the release's name and namespace unless set. Volumes of another cluster are refused.
clusterId: ""
clusterDomain: cluster.local

# One of the two is required.
security:
  # Has ca.crt, node-N.crt and node-N.key of each node, admin (NAME:PASSWORD) and token (for /metrics).
  secret: ""
  # No TLS and no logins: whoever reaches a pod may do everything.
  open: false

# Kubernetes does not let a StatefulSet change these.
storage:
  size: 50Gi
  className: ""

# Heap and direct memory follow the limit.
resources:
  requests: {cpu: "1", memory: 2Gi}
  limits: {memory: 2Gi}

# Never two nodes on one machine; "preferred" allows it where machines are few.
antiAffinity: required
nodeSelector: {}
tolerations: []
podAnnotations: {}

# With OnDelete pods change only by varve cluster restart, which waits until all replicas are in sync.
updateStrategy: RollingUpdate
minReadySeconds: 30

# Lines of node.yaml, such as "log.level: debug"; varve node settings lists them.
settings: {}
