# The node's configuration. VARVE_NODE_* variables override it. To use your own file, mount it at /etc/varve/node.yaml.
