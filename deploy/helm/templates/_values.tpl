{{/*
Reads the values. With --reuse-values, Helm takes the defaults of the previous chart instead of values.yaml. So each
template works without the values that a released chart lacks.
*/}}

{{- define "claviger.name" }}
{{- $suffix := .Values.nameOverride | default "" }}
{{- $usual := contains $suffix .Release.Name | ternary .Release.Name (printf "%s-%s" .Release.Name $suffix) }}
{{- if and $suffix (not .Values.fullnameOverride) (gt (len $usual) 52) }}
{{- fail (printf "the name %s has more than 52 characters. Shorten nameOverride, or set fullnameOverride" $usual) }}
{{- end }}
{{- .Values.fullnameOverride | default $usual }}
{{- end }}

{{/* The options as arguments. Kubernetes passes each item as one word, so "--log-level info" needs an equals sign. */}}
{{- define "claviger.options" }}
{{- $arguments := list }}
{{- range .Values.options }}
{{- if regexMatch "\\s--\\w" . }}
{{- fail "an item of options has several options. Write each as an item of its own, as in [--log-level=info, --grpc-port=off]" }}
{{- end }}
{{- $arguments = regexReplaceAll "^(--[\\w-]+)\\s+" (trim .) "${1}=" | append $arguments }}
{{- end }}
{{- toYaml $arguments }}
{{- end }}

{{- define "claviger.serviceAccount" }}
{{- with .Values.serviceAccount }}
{{- if .name }}{{ .name }}{{ else if .create }}{{ include "claviger.name" $ }}{{ end }}
{{- end }}
{{- end }}

{{/* values.yaml has no default, because Helm warns when a map replaces a string, or a string a map. */}}
{{- define "claviger.image" }}
{{- $image := .Values.image | default dict }}
{{- if kindIs "string" $image }}
{{- $image }}
{{- else }}
{{- $tag := kindIs "invalid" $image.tag | ternary "" $image.tag | toJson | trimAll "\"" }}
{{- $image.repository | default "registry.example.org/claviger" }}
{{- if or $tag (not $image.digest) }}:{{ $tag | default .Chart.AppVersion }}{{ end }}
{{- with $image.digest }}@{{ . }}{{ end }}
{{- end }}
{{- end }}

{{/* Joins a list of maps. A later field replaces an earlier one, and null removes it. */}}
{{- define "claviger.override" }}
{{- $all := dict }}
{{- range . }}
{{- range $key, $value := . }}
{{- if kindIs "invalid" $value }}{{ $_ := unset $all $key }}{{ else }}{{ $_ := set $all $key $value }}{{ end }}
{{- end }}
{{- end }}
{{- toYaml $all }}
{{- end }}

{{/* The number that a quantity such as 2Gi stands for. */}}
{{- define "claviger.amount" }}
{{- $units := dict "" 1 "m" 1e-3 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "P" 1e15 "E" 1e18 "Ki" 0x1p10 "Mi" 0x1p20 "Gi" 0x1p30 "Ti" 0x1p40 "Pi" 0x1p50 "Ei" 0x1p60 }}
{{- $unit := toString . | regexFind "[A-Za-z]*$" }}
{{- toString . | trimSuffix $unit | mulf (get $units $unit) | printf "%.3f" }}
{{- end }}

{{/* The labels and annotations of an object. Takes root, and optionally component, labels, annotations and own labels. */}}
{{- define "claviger.metadata" }}
{{- $given := include "claviger.override" (list .root.Values.commonLabels .labels) | fromYaml }}
{{- if hasKey $given "app" }}
{{- fail "the label app selects the servers, and Kubernetes cannot change that. Give your label another name" }}
{{- end }}
{{- $usual := dict "app.kubernetes.io/name" .root.Chart.Name "app.kubernetes.io/instance" .root.Release.Name "app.kubernetes.io/component" (.component | default "server") -}}
labels: {{- include "claviger.override" (list $usual $given .own) | nindent 2 }}
{{- if or .root.Values.commonAnnotations .annotations }}
annotations: {{- include "claviger.override" (list .root.Values.commonAnnotations .annotations) | nindent 2 }}
{{- end }}
{{- end }}

{{/* Not empty if the chart gives Prometheus a password that can only read. It derives that from the shared one. */}}
{{- define "claviger.makesMonitoringPassword" }}
{{- if and (.Values.serviceMonitor).enabled (not (.Values.serviceMonitor).passwordSecret) }}
{{- if and (include "claviger.sharedPassword" .) (not (toJson .Values.options | contains "--access-file")) }}yes{{ end }}
{{- end }}
{{- end }}

{{- define "claviger.hasAccessFile" }}
{{- if or .Values.access (include "claviger.makesMonitoringPassword" .) }}yes{{ end }}
{{- end }}
