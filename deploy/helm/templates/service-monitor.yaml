{{- if (.Values.serviceMonitor).enabled }}
{{- $name := include "claviger.name" . }}
{{- $monitor := .Values.serviceMonitor }}
{{- $password := dict "name" (($monitor.passwordSecret).name | default .Values.secret) "key" (($monitor.passwordSecret).key | default "password") }}
{{- if include "claviger.makesMonitoringPassword" . }}{{ $_ := set $password "name" (printf "%s-monitoring" $name) }}{{ end }}
{{- if lookup "v1" "Secret" .Release.Namespace $password.name | dig "data" $password.key "" | b64dec | regexMatch "[\r\n]" }}
{{- $kubectl := printf "kubectl -n %s" .Release.Namespace }}
{{- $trim := printf `%s get secret %s -o json | jq '.data[%q] |= (@base64d | gsub("[\r\n]"; "") | @base64)' | %[1]s replace -f -` $kubectl $password.name $password.key }}
{{- fail (printf "the password in the secret %s has a line end, which Prometheus cannot send. The servers ignore it, so remove it:\n  %s\n" $password.name $trim) }}
{{- end }}
{{- $start := now }}
{{- if and $monitor.interval $monitor.scrapeTimeout ((dateModify $monitor.scrapeTimeout $start).After (dateModify $monitor.interval $start)) }}
{{- fail (printf "serviceMonitor.scrapeTimeout is %s, which exceeds the interval of %s, so the Prometheus Operator would scrape nothing. Lower the timeout" $monitor.scrapeTimeout $monitor.interval) }}
{{- end }}
{{- $selector := dict "claviger.io/metrics" $name }}
# Lists each server once, also while it is not ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-metrics
  {{- include "claviger.metadata" (dict "root" . "own" $selector) | nindent 2 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app: {{ $name }}
  ports:
    - name: https
      port: 3145
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ $name }}
  {{- include "claviger.metadata" (dict "root" . "labels" $monitor.labels) | nindent 2 }}
spec:
  selector:
    matchLabels: {{- toYaml $selector | nindent 6 }}
  endpoints:
    {{- /* Prometheus connects to the address of a pod, which no certificate names. */}}
    {{- $tls := dict "serverName" $name "ca" (dict "secret" (dict "name" .Values.secret "key" "ca.crt")) }}
    {{- /* The alert rules in deploy/monitoring expect these jobs. */}}
    {{- range $job, $path := dict "claviger" "/metrics" "claviger-nodes" "/node/metrics" }}
    - port: https
      scheme: https
      path: {{ $path }}
      tlsConfig: {{- include "claviger.override" (list $tls $monitor.tlsConfig) | nindent 8 }}
      authorization:
        credentials: {{- toYaml $password | nindent 10 }}
      {{- range $field, $value := pick $monitor "interval" "scrapeTimeout" "metricRelabelings" }}
      {{- if $value }}
      {{- dict $field $value | toYaml | nindent 6 }}
      {{- end }}
      {{- end }}
      relabelings:
        - {action: replace, targetLabel: job, replacement: {{ $job }}}
        - {action: replace, targetLabel: instance, sourceLabels: [__meta_kubernetes_pod_name, __meta_kubernetes_namespace], separator: "."}
        {{- with $monitor.relabelings }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    {{- end }}
{{- end }}
