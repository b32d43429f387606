# Settings of a Varve node. These make a node that is a cluster of its own and serves this machine only, at port 7171.
# `varve node settings` explains all settings. Each can be given as a variable as well, which wins: http.bind as
# VARVE_NODE_HTTP_BIND. A change needs a restart of the node.

# A number that no other node of the cluster has.
node.id: 1

# Where records and metadata are: a directory of the node's own.
storage.directories: [/var/lib/varve]

# Clients on other machines: bind is what the node listens on, advertised what clients are told. There are no users
# yet: whoever reaches a port may do everything, so let in networks that you trust. tls: on wants tls.crt and tls.key in
# tls.directory; varve cert makes them.
#listeners:
#  - name: public
#    bind: 0.0.0.0:7171
#    advertised: node-1.example.com:7171

# Health and metrics, for other machines, too.
#http.bind: 0.0.0.0:7180

# A cluster of several nodes, before any of them is started. The id and the voters are the same on all:
#   head -c 16 /dev/urandom | basenc --base64url | head -c 22      makes an id
# One, three or five nodes vote on the metadata; further ones have the same lines here, and are not in the list.
#cluster.id: 5vPNf6OGQnKqSmnRQp1TUw
#quorum.voters: ["1@node-1.example.com:7173:7172", "2@node-2.example.com:7173:7172", "3@node-3.example.com:7173:7172"]
#raft.bind: 0.0.0.0:7173
#peer.bind: 0.0.0.0:7172

# TLS and logins for every port, with varve cert's files in tls.directory. docs/security.md has the steps for a running cluster.
#security: on
#admin.file: /etc/varve/admin

# What new topics have unless they are created with something else.
#topic.default.retention.ms: 7d
