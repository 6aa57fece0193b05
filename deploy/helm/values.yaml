# docs/reference/chart.md explains these values. An unknown value is refused.

# 3, 5 or 7 servers form a cluster. It works while the majority of them runs. 1 is a server without a cluster.
nodes: 3

# To change the number of nodes, set this to the number that runs now. docs/reference/chart.md has the steps.
resizeFrom: 0

# How long a pod that is told to stop goes on while the majority needs it.
stopWaitSeconds: 3600

# Omits the hook that checks the nodes before an upgrade. Argo CD needs this for the first sync.
skipUpgradeCheck: false

# The whole name, such as registry.example.org/claviger:0.6.0, or its parts. The default tag is the chart's appVersion.
# No image is published yet: docs/install.md says how to build it.
image:
#  repository: registry.example.org/claviger
#  tag: ""
#  digest: ""
#  pullPolicy: IfNotPresent
imagePullSecrets: []

# The name of the secret with the certificates and the password, which docs/kubernetes.md creates.
secret: claviger

# Identities and their roles, see docs/permissions.md: --set-file access=access.yaml, or the content of that file here.
# A change needs no restart. The password of the secret stays valid, because the chart's own checks use it.
access:

# Each server has a disk of its own. An empty class stands for the default one, and "-" for no class.
storage: 2Gi
storageClass: ""

# Java uses 40 % of the memory limit for locks, sessions and records.
memory: 640Mi
cpu: 250m
# Requests and limits in the form of Kubernetes. They take precedence over memory and cpu.
resources: {}
hookResources: {}

# More options of the server, such as --grpc-port=off.
options: []
extraEnv: []
extraEnvFrom: []
extraVolumes: []
extraVolumeMounts: []

nodeSelector: {}
affinity: {}
tolerations: []
# Without any, the servers prefer different hosts. A constraint without a labelSelector selects the servers.
topologySpreadConstraints: []
priorityClassName: ""

# The name of the service and the pods, if not that of the release.
fullnameOverride: ""
# Or a suffix for the name of the release, unless that contains it.
nameOverride: ""
commonLabels: {}
commonAnnotations: {}
podLabels: {}
podAnnotations: {}
hookPodLabels: {}
hookPodAnnotations: {}

# Each field replaces that of the chart, whose pods run as user 999 and meet the Pod Security level "restricted".
podSecurityContext: {}
securityContext: {}
# Leaves the ids of the user and the groups to OpenShift.
openShift: false

serviceAccount:
  create: false
  name: ""
  annotations: {}
  automount: false

# The service for clients.
service:
  type: ClusterIP
  annotations: {}

# Both are for the Prometheus Operator.
prometheusRule:
  enabled: false
  labels: {}
serviceMonitor:
  enabled: false
  labels: {}
  interval: ""
  scrapeTimeout: ""
  # The name and the key of another password than that of the secret above.
  passwordSecret: {}
  tlsConfig: {}
  relabelings: []
  metricRelabelings: []
