{{- $name := include "claviger.name" . }}
{{- if and (gt (int .Values.nodes) 1) (not .Values.skipUpgradeCheck) }}
# An update stops the pod with the highest number even if another one is down. So it must not begin then.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ trunc 49 $name }}-upgrade-check
  {{- $hook := dict "helm.sh/hook" "pre-upgrade,pre-rollback" "helm.sh/hook-delete-policy" "before-hook-creation,hook-succeeded" }}
  {{- include "claviger.metadata" (dict "root" . "component" "upgrade-check" "annotations" $hook) | nindent 2 }}
spec:
  backoffLimit: 0
  activeDeadlineSeconds: 240
  template:
    metadata:
      {{- $labels := include "claviger.override" (list .Values.podLabels .Values.hookPodLabels) | fromYaml }}
      {{- $annotations := include "claviger.override" (list .Values.podAnnotations .Values.hookPodAnnotations) | fromYaml }}
      {{- include "claviger.metadata" (dict "root" . "component" "upgrade-check" "labels" $labels "annotations" $annotations) | nindent 6 }}
    spec:
      restartPolicy: Never
      {{- include "claviger.pod" . | nindent 6 }}
      {{- if (.Values.serviceAccount).create }}
      serviceAccountName: {{ $name }}-upgrade-check
      {{- else if (.Values.serviceAccount).name }}
      serviceAccountName: {{ quote .Values.serviceAccount.name }}
      {{- end }}
      {{- /* A rule that keeps the servers apart could leave no host for this pod. */}}
      {{- with (.Values.affinity).nodeAffinity }}
      affinity:
        nodeAffinity: {{- toYaml . | nindent 10 }}
      {{- end }}
      containers:
        - name: check
          {{- include "claviger.container" . | nindent 10 }}
          command:
            - bash
            - -c
            - {{ include "claviger.checkNodes" (dict "root" . "host" $name) | quote }}
            - check-nodes
            - upgrade
            - {{ .Values.nodes | quote }}
          resources: {{- include "claviger.resources" (dict "cpu" "100m" "memory" "256Mi" "given" .Values.hookResources) | nindent 12 }}
          volumeMounts:
            - name: secret
              mountPath: /etc/claviger
            - name: tmp
              mountPath: /tmp
      volumes:
        - name: secret
          secret:
            secretName: {{ quote .Values.secret }}
            defaultMode: 0440
            items:
              - {key: ca.crt, path: ca.crt}
              - {key: password, path: password}
        - name: tmp
          emptyDir: {}
{{- if (.Values.serviceAccount).create }}
---
# The hook runs before Helm creates the account of the servers.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}-upgrade-check
  {{- include "claviger.metadata" (dict "root" . "component" "upgrade-check" "annotations" (merge (dict "helm.sh/hook-weight" "-1") $hook)) | nindent 2 }}
{{- end }}
{{- end }}
