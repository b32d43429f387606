# Configuration of a Varve node. As shipped, it runs a single-node cluster that accepts clients only from this machine,
# on port 7171. `varve node settings` describes all settings. An environment variable overrides a setting in this file:
# VARVE_NODE_HTTP_BIND overrides http.bind, for example. Restart the node after a change.

# The id of this node. It must be unique in the cluster.
node.id: 1

# The directory for records and metadata. No other node may use it.
storage.directories: [/var/lib/varve]

# To accept clients from other machines, set bind to the address to listen on, and advertised to the address that clients
# connect to. The node then needs `security: on` (see below), or `security: open`, with which any client that can reach
# the port has full access. A listener with `tls: on` needs tls.crt and tls.key in tls.directory; varve cert creates them.
#listeners:
#  - name: public
#    bind: 0.0.0.0:7171
#    advertised: node-1.example.com:7171
#  # Optional listeners for MQTT over TCP and over WebSocket. With TLS, the usual ports are 8883 and 8084.
#  - {name: mqtt, protocol: mqtt, bind: "0.0.0.0:1883"}
#  - {name: mqtt-ws, protocol: mqtt-ws, bind: "0.0.0.0:8083"}

# Serves health checks and metrics to other machines.
#http.bind: 0.0.0.0:7180

# For a cluster of several nodes, set these before the first start of any node. cluster.id and quorum.voters must be the
# same on all nodes. To generate a cluster id, run:
#   head -c 16 /dev/urandom | basenc --base64url | head -c 22
# The metadata quorum has 1, 3 or 5 voters. Further nodes use the same settings, but are not listed in quorum.voters.
#cluster.id: 5vPNf6OGQnKqSmnRQp1TUw
#quorum.voters: ["1@node-1.example.com:7173:7172", "2@node-2.example.com:7173:7172", "3@node-3.example.com:7173:7172"]
#raft.bind: 0.0.0.0:7173
#peer.bind: 0.0.0.0:7172

# Enables TLS and authentication on every port, with the certificates from varve cert in tls.directory. The first line of
# admin.file is NAME:PASSWORD of the first super user. To secure a running cluster, follow docs/security.md.
#security: on
#admin.file: /etc/varve/admin

# Default configs for new topics.
#topic.default.retention.ms: 7d
