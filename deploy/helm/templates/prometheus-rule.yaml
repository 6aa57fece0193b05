{{- if (.Values.prometheusRule).enabled }}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ include "claviger.name" . }}
  {{- include "claviger.metadata" (dict "root" . "labels" .Values.prometheusRule.labels) | nindent 2 }}
{{- /* A copy of the file in deploy/monitoring, since Helm warns about links. */}}
spec: {{- .Files.Get "files/prometheus-alerts.yaml" | fromYaml | toYaml | nindent 2 }}
{{- end }}
