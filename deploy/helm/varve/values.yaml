# SPDX-License-Identifier: Apache-2.0
image:
  # Where you have pushed what Varve's Dockerfile makes. Required.
  repository: ""
  # The chart's appVersion unless set.
  tag: ""
  pullPolicy: IfNotPresent
  pullSecrets: []

# Before you lower it, run varve broker remove for the nodes with the highest numbers; otherwise the upgrade fails.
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

# RollingUpdate: the rollout pod replaces outdated pods, each only while the quorum and every minimum ISR hold without it.
# OnDelete: there is no rollout pod, and pods change only when you delete them, for example with varve cluster restart.
updateStrategy: RollingUpdate
# How long a pod must be ready before the next one is replaced.
minReadySeconds: 30
rollout:
  # Also replace a node that a partition or the quorum can never do without, such as the only replica of a topic.
  allowDowntime: false
  # Default: image.tag. Set it when the nodes run an image that is older than this chart.
  imageTag: ""
  # Default: requests of 50m CPU and 192Mi, and a limit of 512Mi.
  resources: {}

# Lines of node.yaml, such as "log.level: debug"; varve node settings lists them.
settings: {}
