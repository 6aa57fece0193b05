{{- include "claviger.refuseChanges" . }}
{{- $name := include "claviger.name" . }}
{{- $cluster := gt (int .Values.nodes) 1 }}
{{- $members := list }}
{{- range $i := until (ternary (int .Values.nodes) 0 $cluster) }}
{{- $members = append $members (printf "n%d=%s-%d" $i $name $i) }}
{{- end }}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $name }}
  {{- include "claviger.metadata" (dict "root" $) | nindent 2 }}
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
  {{- include "claviger.metadata" (dict "root" $) | nindent 2 }}
spec:
  serviceName: {{ $name }}
  replicas: {{ .Values.nodes }}
  # The first start needs all servers at once. An update still replaces one after the other.
  podManagementPolicy: Parallel
  # With Parallel, Kubernetes obeys this only from 1.34 on. The majority does not depend on it, but on preStop.
  minReadySeconds: 10
  selector:
    matchLabels:
      app: {{ $name }}
  template:
    metadata:
      {{- include "claviger.metadata" (dict "root" . "own" (dict "app" $name) "labels" .Values.podLabels "annotations" .Values.podAnnotations) | nindent 6 }}
    spec:
      {{- include "claviger.pod" . | nindent 6 }}
      {{- with include "claviger.serviceAccount" . }}
      serviceAccountName: {{ quote . }}
      # Kubernetes copies the name here and back. Unless Helm owns both, a rollback leaves the pods with a deleted account.
      serviceAccount: {{ quote . }}
      {{- end }}
      {{- if $cluster }}
      terminationGracePeriodSeconds: {{ kindIs "invalid" .Values.stopWaitSeconds | ternary 3600 .Values.stopWaitSeconds | int }}
      {{- end }}
      {{- with .Values.affinity }}
      affinity: {{- toYaml . | nindent 8 }}
      {{- end }}
      topologySpreadConstraints:
        {{- $spread := dict "maxSkew" 1 "topologyKey" "kubernetes.io/hostname" "whenUnsatisfiable" "ScheduleAnyway" "labelSelector" (dict "matchLabels" (dict "app" $name)) }}
        {{- range .Values.topologySpreadConstraints | default (list dict) }}
        - {{ include "claviger.override" (list $spread .) | indent 10 | trim }}
        {{- end }}
      containers:
        - name: claviger
          {{- include "claviger.container" . | nindent 10 }}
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
            {{- if include "claviger.hasAccessFile" . }}
            - --access-file=/etc/claviger-access/access.yaml
            {{- end }}
            - --ipc-socket=off
            {{- if .Values.options }}
            {{- include "claviger.options" . | nindent 12 }}
            {{- end }}
          env:
            {{- if $cluster }}
            - name: NUMBER
              valueFrom:
                fieldRef:
                  fieldPath: metadata.labels['apps.kubernetes.io/pod-index']
            {{- end }}
            {{- include "claviger.serverEnv" . | nindent 12 }}
          {{- with .Values.extraEnvFrom }}
          envFrom: {{- toYaml . | nindent 12 }}
          {{- end }}
          ports:
            - {name: text, containerPort: 7654}
            - {name: grpc, containerPort: 3144}
            - {name: https, containerPort: 3145}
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
          resources: {{- include "claviger.resources" (dict "cpu" .Values.cpu "memory" .Values.memory "given" .Values.resources) | nindent 12 }}
          volumeMounts:
            - name: data
              mountPath: /var/lib/claviger
            - name: secret
              mountPath: /etc/claviger
            {{- if include "claviger.hasAccessFile" . }}
            # A whole directory, because Kubernetes does not update a file that is mounted with subPath.
            - name: access
              mountPath: /etc/claviger-access
            {{- end }}
            - name: tmp
              mountPath: /tmp
            {{- with .Values.extraVolumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
      volumes:
        {{- if include "claviger.hasAccessFile" . }}
        - name: access
          secret:
            secretName: {{ $name }}-access
            defaultMode: 0440
        {{- end }}
        - name: secret
          secret:
            secretName: {{ quote .Values.secret }}
            defaultMode: 0440
        - name: tmp
          emptyDir: {}
        {{- with .Values.extraVolumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
  # Kubernetes cannot change this part, so it gets no labels or annotations.
  volumeClaimTemplates:
    # Kubernetes would add the version and the kind, and Argo CD would report a difference.
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storageClass }}
        storageClassName: {{ eq . "-" | ternary "" . | quote }}
        {{- end }}
        resources:
          requests:
            storage: {{ toJson .Values.storage }}
