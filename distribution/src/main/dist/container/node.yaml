# The node's configuration. VARVE_NODE_* variables override it. To use your own file, mount it at /etc/varve/node.yaml.

# A container's ports are reachable only from its network, unless you publish them. Set VARVE_NODE_SECURITY=on before you do.
security: open
