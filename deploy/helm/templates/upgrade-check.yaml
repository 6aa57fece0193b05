{{- if gt (int .Values.nodes) 1 }}
# An update stops the pod with the highest number even if another one is down. So it must not begin then.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ .Release.Name }}-upgrade-check
  annotations:
    helm.sh/hook: pre-upgrade,pre-rollback
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  backoffLimit: 0
  activeDeadlineSeconds: 240
  template:
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 999
        runAsGroup: 999
        fsGroup: 999
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: check
          image: {{ .Values.image }}
          command:
            - bash
            - -c
            - {{ include "claviger.checkNodes" (dict "root" . "host" .Release.Name) | quote }}
            - check-nodes
            - upgrade
            - {{ .Values.nodes | quote }}
          resources:
            requests:
              cpu: 100m
              memory: 256Mi
            limits:
              memory: 256Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - name: secret
              mountPath: /etc/claviger
            - name: tmp
              mountPath: /tmp
      volumes:
        - name: secret
          secret:
            secretName: {{ .Values.secret }}
            defaultMode: 0440
            items:
              - {key: ca.crt, path: ca.crt}
              - {key: password, path: password}
        - name: tmp
          emptyDir: {}
{{- end }}
