# 3, 5 or 7 servers form a cluster. It works while the majority of them runs. 1 is a server without a cluster.
nodes: 3

# To change the number of nodes, set this to the number that runs now. docs/kubernetes.md has the steps.
resizeFrom: 0

# How long a pod that is told to stop goes on while the majority needs it.
stopWaitSeconds: 3600

# No image is published yet: docs/install.md says how to build it.
image: registry.example.org/claviger:0.2.0

# The name of the secret with the certificates and the password, which docs/install.md creates.
secret: claviger

# Identities and their roles, see docs/permissions.md: --set-file access=access.yaml, or the content of that file here.
# A change needs no restart. The password of the secret stays valid, because the chart's own checks use it.
access:

# Each server has a disk of its own. An empty class stands for the default one.
storage: 2Gi
storageClass: ""

# Java uses 40 % of the memory for locks, sessions and records.
memory: 640Mi
cpu: 250m

# More options of the server, such as --grpc-port=off.
options: []
