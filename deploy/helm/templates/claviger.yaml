{{- $name := .Release.Name }}
{{- $cluster := gt (int .Values.nodes) 1 }}
{{- if has (int .Values.nodes) (list 1 3 5 7) | not }}
{{- fail (printf "nodes is %v. A cluster has 3, 5 or 7 nodes, and a single server is 1" .Values.nodes) }}
{{- end }}
{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
{{- $running := int .spec.replicas }}
{{- $nodes := int $.Values.nodes }}
{{- if and (gt $running 0) (ne $running $nodes) }}
{{- if or (eq $running 1) (eq $nodes 1) }}
{{- fail (printf "nodes is %d, but the release has %d. An upgrade cannot switch between a single server and a cluster. See \"Change the number of nodes\" in docs/kubernetes.md" $nodes $running) }}
{{- else if ne (int $.Values.resizeFrom) $running }}
{{- fail (printf "nodes is %d, but the release has %d. Set nodes=%d, or follow \"Change the number of nodes\" in docs/kubernetes.md" $nodes $running $running) }}
{{- end }}
{{- end }}
{{- end }}
{{- $members := list }}
{{- range $i := until (ternary (int .Values.nodes) 0 $cluster) }}
{{- $members = append $members (printf "n%d=%s-%d" $i $name $i) }}
{{- end }}
# For clients. Each server passes them on to the one that leads.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
spec:
  selector:
    app: {{ $name }}
  ports:
    - name: text
      port: 7654
    - name: grpc
      port: 3144
    - name: https
      port: 3145
---
{{- range $i, $member := $members }}
# The address of one server for the others. It stays the same when the pod gets another one: a new leader would not reach
# a server whose old address it remembers. In the pod itself, this name is that of the host.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-{{ $i }}
spec:
  # The servers need each other before they are ready.
  publishNotReadyAddresses: true
  selector:
    statefulset.kubernetes.io/pod-name: {{ $name }}-{{ $i }}
  ports:
    - name: nodes
      port: 7660
    - name: text
      port: 7654
    - name: grpc
      port: 3144
    - name: https
      port: 3145
---
{{- end }}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $name }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app: {{ $name }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
spec:
  serviceName: {{ $name }}
  replicas: {{ .Values.nodes }}
  # The first start needs all servers at once. An update still replaces one after the other.
  podManagementPolicy: Parallel
  minReadySeconds: 10
  selector:
    matchLabels:
      app: {{ $name }}
  template:
    metadata:
      labels:
        app: {{ $name }}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      {{- if $cluster }}
      terminationGracePeriodSeconds: {{ .Values.stopWaitSeconds }}
      {{- end }}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app: {{ $name }}
      securityContext:
        runAsNonRoot: true
        runAsUser: 999
        runAsGroup: 999
        fsGroup: 999
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: claviger
          image: {{ .Values.image }}
          args:
            - claviger
            - serve
            {{- if $cluster }}
            - --node=n$(NUMBER)
            - --cluster={{ join "," $members }}
            - --node-ca=/etc/claviger/ca.crt
            {{- end }}
            - --tls-cert=/etc/claviger/tls.crt
            - --tls-key=/etc/claviger/tls.key
            - --password-file=/etc/claviger/password
            {{- if .Values.access }}
            - --access-file=/etc/claviger-access/access.yaml
            {{- end }}
            - --ipc-socket=off
            {{- with .Values.options }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          env:
            - name: CLAVIGER_JAVA_OPTS
              value: -XX:MaxRAMPercentage=40
            {{- if $cluster }}
            - name: NUMBER
              valueFrom:
                fieldRef:
                  fieldPath: metadata.labels['apps.kubernetes.io/pod-index']
            {{- end }}
          {{- if $cluster }}
          # An update does not ask the disruption budget. So a node goes on while the majority needs it.
          lifecycle:
            preStop:
              exec:
                command:
                  - bash
                  - -c
                  - {{ printf "set -- stop \"n$NUMBER\"\n%s" (include "claviger.checkNodes" (dict "root" . "host" (printf "%s-$NUMBER" $name))) | quote }}
          {{- end }}
          # A server is ready when it can answer clients, by itself or through the leader. There is no liveness probe: a
          # server that cannot go on ends, and a restart does not help one that waits for the majority.
          # /health/ready would take a full server out of the service, and its holders could neither renew nor release.
          # /node/ready also fails while a node confirms no changes, so that an update or an eviction waits for it.
          readinessProbe:
            httpGet:
              scheme: HTTPS
              path: {{ ternary "/node/ready" "/health/serving" $cluster }}
              port: 3145
            periodSeconds: 5
            timeoutSeconds: 4
          resources:
            requests:
              cpu: {{ .Values.cpu }}
              memory: {{ .Values.memory }}
            limits:
              memory: {{ .Values.memory }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - name: data
              mountPath: /var/lib/claviger
            - name: secret
              mountPath: /etc/claviger
            {{- if .Values.access }}
            # A whole directory, because Kubernetes does not update a file that is mounted with subPath.
            - name: access
              mountPath: /etc/claviger-access
            {{- end }}
            - name: tmp
              mountPath: /tmp
      volumes:
        {{- if .Values.access }}
        - name: access
          secret:
            secretName: {{ $name }}-access
            defaultMode: 0440
        {{- end }}
        - name: secret
          secret:
            secretName: {{ .Values.secret }}
            defaultMode: 0440
        - name: tmp
          emptyDir: {}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storageClass }}
        storageClassName: {{ . }}
        {{- end }}
        resources:
          requests:
            storage: {{ .Values.storage }}
