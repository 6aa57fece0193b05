{{- if (.Values.serviceAccount).create }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ include "claviger.serviceAccount" . | quote }}
  {{- include "claviger.metadata" (dict "root" . "annotations" .Values.serviceAccount.annotations) | nindent 2 }}
{{- else if (.Values.serviceAccount).annotations }}
{{- fail "serviceAccount.annotations needs an account that the chart creates. Set serviceAccount.create=true" }}
{{- end }}
