# Sets each optional value of the chart, for test_helm.py and test-chart.
image: {repository: "registry.example.org:5000/locks", tag: "1.10", pullPolicy: Always}
imagePullSecrets: [{name: login}]
access: {ci: {allow: {a: lock}}}
resources: {limits: {memory: 3Gi}}
hookResources: {limits: {cpu: 1}}
options: [--grpc-port=off]
extraEnv: [{name: CLAVIGER_JAVA_OPTS, value: -Da=b}]
extraEnvFrom: [{configMapRef: {name: settings}}]
extraVolumes: [{name: backups, emptyDir: {}}]
extraVolumeMounts: [{name: backups, mountPath: /backups}]
nodeSelector: {disk: ssd}
affinity:
  nodeAffinity:
    requiredDuringSchedulingIgnoredDuringExecution:
      nodeSelectorTerms: [{matchExpressions: [{key: pool, operator: Exists}]}]
  podAntiAffinity:
    requiredDuringSchedulingIgnoredDuringExecution:
      - {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {app: claviger}}}
tolerations: [{key: dedicated, operator: Exists}]
topologySpreadConstraints: [{topologyKey: topology.kubernetes.io/zone}]
priorityClassName: system-cluster-critical
commonLabels: {team: "007"}
commonAnnotations: {note: "{{ Zoë }}: #1\nyes"}
podLabels: {mesh: "true"}
podAnnotations: {sidecar: "on"}
hookPodLabels: {mesh: "false"}
hookPodAnnotations: {sidecar: "off"}
podSecurityContext: {runAsUser: 1000680000}
securityContext: {readOnlyRootFilesystem: false}
openShift: true
serviceAccount: {create: true, name: locks, annotations: {role: locks}, automount: true}
service: {type: NodePort, annotations: {internal: "true"}}
prometheusRule: {enabled: true, labels: {release: prometheus}}
serviceMonitor:
  enabled: true
  labels: {release: prometheus}
  interval: 20s
  scrapeTimeout: 5s
  passwordSecret: {name: prometheus, key: token}
  tlsConfig: {serverName: locks.example.org}
  relabelings: [{targetLabel: cluster, replacement: east}]
  metricRelabelings: [{action: labeldrop, regex: id}]
