# SPDX-License-Identifier: Apache-2.0
image:
  # The repository that you pushed the image of Varve's Dockerfile to. Required.
  repository: ""
  # The image tag. Default: the chart's appVersion.
  tag: ""
  pullPolicy: IfNotPresent
  # The names of the secrets for pulling the image.
  pullSecrets: []

# The number of nodes. Before you lower it, decommission the nodes with the highest ids with varve broker remove;
# otherwise the upgrade fails.
nodes: 3
# The number of voters in a new cluster's metadata quorum: 1, 3 or 5. The nodes with the lowest ids are the voters.
# Do not change it after the installation; change the voters with varve quorum.
voters: 3
# The cluster id. Default: derived from the release's name and namespace. A node refuses a volume of another cluster.
clusterId: ""
# The DNS domain of the Kubernetes cluster.
clusterDomain: cluster.local

# Set exactly one of secret and open.
security:
  # The name of a secret that enables TLS and authentication. It must contain ca.crt, node-N.crt and node-N.key for each
  # node, admin (NAME:PASSWORD) and token (for /metrics). With certManager.enabled, it needs only admin and token.
  secret: ""
  # Disables TLS and authentication. Every client that can reach a pod has full access.
  open: false

# Node certificates from cert-manager. Node N uses tls.crt, tls.key and ca.crt of the secret RELEASE-N-tls.
certManager:
  enabled: false
  # Creates a CA for a new cluster in the secret RELEASE-ca, and a Certificate for each node.
  createCa: false
  # Instead of createCa: your issuer, such as {name: my-ca, kind: Issuer}. Its CA must serve only this cluster, and keep
  # its key when it is renewed. With neither value, you create the nodes' Certificates.
  issuerRef: {}
  # Further DNS names, wildcards and IP addresses for every node's certificate.
  extraNames: []
  # ECDSA or RSA.
  keyAlgorithm: ECDSA
  # The lifetime of a certificate, such as 720h. Default: that of cert-manager.
  duration: ""
  # A secret whose ca.crt is trusted instead. Set it if the issuer writes no ca.crt, or to trust two CAs during a change.
  caSecret: ""

# An address for each node, for Kafka and gRPC clients outside Kubernetes: the services RELEASE-N-external.
external:
  enabled: false
  # LoadBalancer or NodePort.
  type: LoadBalancer
  # The host name or IP address that each node advertises, in the order of the node ids.
  hosts: []
  # Instead of hosts: node N advertises RELEASE-N.DOMAIN. With neither, a starting pod discovers the address of its load
  # balancer, or of its machine with NodePort.
  domain: ""
  # Which address of its machine a pod discovers: ExternalIP, ExternalDNS, InternalIP, InternalDNS or Hostname.
  machineAddress: ExternalIP
  # With NodePort, the ports of the bootstrap service, such as {grpc: 31100, kafka: 31200}. Node N has these ports plus N.
  # Default: Kubernetes chooses the ports, and a starting pod discovers them.
  nodePorts: {}
  # Whether to create the service RELEASE-external, which leads to any ready node.
  bootstrap: true
  # The annotations of the services. In a value, {name} stands for RELEASE-N, or for RELEASE in the bootstrap service.
  annotations: {}
  # The services' loadBalancerClass and loadBalancerSourceRanges.
  loadBalancerClass: ""
  sourceRanges: []
  # The services' externalTrafficPolicy. Default: Local, which keeps the clients' addresses, but Cluster for NodePort with
  # hosts or domain. A bootstrap service of type NodePort always has Cluster.
  trafficPolicy: ""
  # A secret with tls.crt and tls.key that all nodes present to external clients, such as a wildcard certificate from a
  # public CA. Default: each node's own certificate.
  tlsSecret: ""

# Sets each node's node.rack from a label of its machine. This creates a ClusterRole that may get Kubernetes nodes.
rack:
  enabled: false
  label: topology.kubernetes.io/zone

# Resources for the Prometheus Operator.
monitoring:
  # A ServiceMonitor that scrapes every node.
  serviceMonitor: false
  interval: 15s
  # A PrometheusRule with Varve's alerts. They cover all Varve clusters that a Prometheus scrapes.
  prometheusRule: false
  # The labels by which your Prometheus selects both resources, such as {release: kube-prometheus-stack}.
  labels: {}

# MQTT listeners. With security.secret, they use TLS and require authentication.
mqtt:
  # MQTT over TCP, on port 8883 with TLS and on 1883 without.
  enabled: false
  # MQTT over WebSocket, on port 8084 with TLS and on 8083 without.
  webSocket: false
  # The most connections from one address to each MQTT listener of a node; 0 means no limit. Devices behind NAT or a load
  # balancer share an address. Default: the node setting connections.per.address.
  connectionsPerAddress: null
  # The service RELEASE-mqtt. Set its type to LoadBalancer or NodePort for devices outside Kubernetes.
  service:
    type: ClusterIP
    annotations: {}

# The schema registry's REST API, on port 8081 of the service RELEASE. With security.secret, it uses TLS and requires
# authentication.
schemaRegistry:
  enabled: false

# The HTTP API, on port 8082 of the service RELEASE. With security.secret, it uses TLS and requires authentication.
httpApi:
  enabled: false
  # Further host names under which it answers, such as that of an ingress.
  hosts: []
  # The origins of the web pages that may use it, such as https://app.example.com.
  origins: []

# The volume of each node. Kubernetes does not allow changing these values on an existing StatefulSet.
storage:
  size: 50Gi
  className: ""

# The resources of each node. A node sizes its heap and direct memory from the memory limit.
resources:
  requests: {cpu: "1", memory: 2Gi}
  limits: {memory: 2Gi}

# With "required", two nodes never share a machine. With "preferred", they may if there are too few machines.
antiAffinity: required
nodeSelector: {}
tolerations: []
podAnnotations: {}
# Lets OpenShift assign the pods' user and group ids, as its restricted-v2 SCC requires. Otherwise they are 7171.
openShift: false

# RollingUpdate: the rollout pod performs a rolling restart. It replaces an outdated pod only while the metadata quorum
# keeps its majority and every partition keeps min.insync.replicas without that node.
# OnDelete: there is no rollout pod, and pods change only when you delete them, for example with varve cluster restart.
updateStrategy: RollingUpdate
# How long a pod must be ready before the next one is replaced.
minReadySeconds: 30
rollout:
  # Also replace a node whose restart always causes downtime, such as the node with the only replica of a partition.
  allowDowntime: false
  # The resources of the rollout pod. Default: requests of 50m CPU and 192Mi, and a limit of 512Mi.
  resources: {}

mirror:
  # The name of a secret with the source files of mirror links: NAME.properties for each link, and the files that they
  # name. It is mounted at /etc/varve-mirror, and a change takes effect without a restart.
  sourcesSecret: ""

# The store for tiered topics and their backups. Set at most one of url and claimName.
remote:
  # An existing bucket, as s3://BUCKET or s3://BUCKET/PREFIX. It needs region.
  url: ""
  region: ""
  # The address of an S3 server other than AWS, such as https://s3.example.com.
  endpoint: ""
  # The name of a secret with AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY. Without it, the AWS SDK finds the credentials.
  credentialsSecret: ""
  # An existing service account for the nodes' pods, which IRSA or EKS Pod Identity maps to a role.
  serviceAccountName: ""
  # Instead of a bucket: an existing claim with the access mode ReadWriteMany, whose file system supports locks.
  claimName: ""

# Node settings for node.yaml, such as "log.level: debug". The command varve node settings lists them.
settings: {}
# The names of further secrets, for settings that name a file. Each is mounted at /etc/varve-secrets/NAME.
extraSecrets: []
# Further environment variables of the nodes, in Kubernetes' form, such as {name: VARVE_JAVA_OPTS_NODE, value: ...}.
extraEnv: []
