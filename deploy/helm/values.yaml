# The values of the chart. An unknown value is refused. docs/kubernetes.md explains how to change a running release.
# "The hook" is a short-lived pod that checks a cluster before an upgrade. It shares the servers' image, secret,
# node selector, tolerations, priority, labels, annotations and security contexts.
# As a subchart, the chart also accepts "enabled" and "global", of which it reads only global.imagePullSecrets.

# 3, 5 or 7 servers form a cluster. It works while the majority of them runs. 1 is a server without a cluster.
nodes: 3

# To change the number of nodes, set this to the number that runs now. docs/kubernetes.md has the steps.
resizeFrom: 0

# How long a pod that is told to stop goes on while the majority needs it.
stopWaitSeconds: 3600

# Omits the hook that checks the nodes before an upgrade. Argo CD needs this for the first sync.
skipUpgradeCheck: false

# The whole name, such as registry.example.org/claviger:0.9.0, or its parts. The default tag is the chart's appVersion.
# No image is published yet: docs/install.md says how to build it.
image:
#  repository: registry.example.org/claviger
#  tag: ""
#  digest: ""
#  pullPolicy: IfNotPresent

# The secrets for logging in to your registry.
imagePullSecrets: []

# The name of the secret with the certificates and the password, which docs/kubernetes.md creates.
secret: claviger

# Identities and their roles, see docs/security.md: --set-file access=access.yaml, or the content of that file here.
# A change needs no restart. The password of the secret stays valid, because the chart's own checks use it.
# Kubernetes can take a minute or two to deliver a change. Adding or removing the whole value restarts the pods.
access:

# The size of each server's volume.
storage: 2Gi
# An empty class stands for the default one, and "-" for no class.
storageClass: ""

# The memory that each server requests, which is also its limit. The Java heap gets 40 % of it.
memory: 640Mi
# The CPU that each server requests.
cpu: 250m
# Requests and limits in the form of Kubernetes. They take precedence over memory and cpu.
# To remove a default here or in a security context, set it to null. Helm 4 ignores that in a parent chart's values.yaml.
resources: {}
# The requests and limits of the hook.
hookResources: {}

# More options of the server, such as --grpc-port=off.
options: []
# More variables for the servers. Options for Java go into CLAVIGER_JAVA_OPTS, but those for an agent or JMX into
# JAVA_TOOL_OPTIONS. If you set CLAVIGER_JAVA_OPTS with valueFrom, you must also set the size of the heap there.
extraEnv: []
# Secrets or config maps with more variables for the servers.
extraEnvFrom: []
# More volumes for the servers. The names data, secret, access and tmp are taken.
extraVolumes: []
# Where the servers mount these volumes.
extraVolumeMounts: []

# The labels that a host must have to run the pods.
nodeSelector: {}
# To refer to the servers in a rule, match their label "app", such as app: claviger. The hook gets only nodeAffinity.
affinity: {}
# The taints that the pods tolerate.
tolerations: []
# Without any, the servers prefer different hosts. A constraint without a labelSelector selects the servers.
# The other fields default to maxSkew: 1, the host name as the key, and ScheduleAnyway.
topologySpreadConstraints: []
# The priority class of the pods.
priorityClassName: ""

# The name of the service and the pods, if not that of the release.
# The certificate must be for the resulting host names: with "locks", for locks, locks-0, locks-1 and so on.
fullnameOverride: ""
# Or a suffix for the name of the release, unless that contains it.
nameOverride: ""
# Labels for all objects except the volumes.
commonLabels: {}
# Annotations for the same objects.
commonAnnotations: {}
# Labels for the pods.
podLabels: {}
# Annotations for the pods.
podAnnotations: {}
# Overrides podLabels for the hook, for example to turn off a sidecar that would keep it from ending.
hookPodLabels: {}
# Overrides podAnnotations for the hook.
hookPodAnnotations: {}

# Each field replaces that of the chart, whose pods run as user 999 and meet the Pod Security level "restricted".
podSecurityContext: {}
# The same for the containers.
securityContext: {}
# Leaves the ids of the user and the groups to OpenShift.
openShift: false

# The servers need no permissions in Kubernetes. Name an existing account, or let the chart create one for the servers
# and one for the hook. automount puts the account's token into the pods.
serviceAccount:
  create: false
  name: ""
  annotations: {}
  automount: false

# The service for clients.
service:
  type: ClusterIP
  annotations: {}

# The alert rules, for the Prometheus Operator. They cover all releases, so enable them for only one.
# Give this object and the next one the labels that your Prometheus selects, such as {release: prometheus}.
prometheusRule:
  enabled: false
  labels: {}
# Lets the Prometheus Operator scrape every server, even one that is not ready, as the instance POD.NAMESPACE.
# The jobs are always named claviger and claviger-nodes, because the alert rules expect that.
serviceMonitor:
  enabled: false
  labels: {}
  interval: ""
  scrapeTimeout: ""
  # The name and the key of a password of your own, for an identity with the role read on "*". By default, the chart makes
  # one, and adds it to the access file. For that, Helm must read the secret above. `helm template` and Argo CD cannot, so
  # name your own there. Otherwise Prometheus gets the shared password.
  passwordSecret: {}
  # More fields for the tlsConfig of the endpoints, such as cert and keySecret.
  tlsConfig: {}
  relabelings: []
  metricRelabelings: []
