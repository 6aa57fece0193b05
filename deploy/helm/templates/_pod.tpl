{{/* The fields that the pods of the servers and of the hook share. */}}
{{- define "claviger.pod" -}}
automountServiceAccountToken: {{ (.Values.serviceAccount).automount | default false }}
enableServiceLinks: false
{{- with concat (.Values.imagePullSecrets | default list) ((.Values.global).imagePullSecrets | default list) }}
{{- $secrets := list }}
{{- range . }}
{{- $secrets = kindIs "string" . | ternary (dict "name" .) . | append $secrets }}
{{- end }}
imagePullSecrets: {{- uniq $secrets | toYaml | nindent 2 }}
{{- end }}
{{- with include "claviger.override" (list .Values.nodeSelector) | fromYaml }}
nodeSelector: {{- toYaml . | nindent 2 }}
{{- end }}
{{- range $field, $value := pick .Values "tolerations" "priorityClassName" }}
{{- if $value }}
{{ dict $field $value | toYaml }}
{{- end }}
{{- end }}
{{- $restricted := dict "runAsNonRoot" true "fsGroupChangePolicy" "OnRootMismatch" "seccompProfile" (dict "type" "RuntimeDefault") }}
{{- $ids := not .Values.openShift | ternary (dict "runAsUser" 999 "runAsGroup" 999 "fsGroup" 999) dict }}
securityContext: {{- include "claviger.override" (list $restricted $ids .Values.podSecurityContext) | nindent 2 }}
{{- end }}

{{/* The fields that their containers share. */}}
{{- define "claviger.container" -}}
image: {{ include "claviger.image" . | toYaml }}
{{- if kindIs "map" .Values.image }}
{{- with .Values.image.pullPolicy }}
imagePullPolicy: {{ . }}
{{- end }}
{{- end }}
{{- $restricted := dict "allowPrivilegeEscalation" false "readOnlyRootFilesystem" true "capabilities" (dict "drop" (list "ALL")) }}
securityContext: {{- include "claviger.override" (list $restricted .Values.securityContext) | nindent 2 }}
{{- end }}

{{/* Completes the given resources with the defaults cpu and memory. A default yields if a request would exceed its limit. */}}
{{- define "claviger.resources" }}
{{- $cpu := .cpu | default nil }}
{{- $memory := .memory | default nil }}
{{- $givenRequests := (.given).requests | default dict }}
{{- $givenLimits := (.given).limits | default dict }}
{{- $requests := include "claviger.override" (list (dict "cpu" $cpu "memory" $memory) $givenRequests) | fromYaml }}
{{- $limits := include "claviger.override" (list (dict "memory" $memory) $givenLimits) | fromYaml }}
{{- range list $requests.memory $limits.memory | compact }}
{{- $bytes := include "claviger.amount" . | float64 }}
{{- if and (gt $bytes 0.0) (lt $bytes 1e6) }}
{{- fail (printf "memory is %v, which Kubernetes reads as %v bytes. Use the unit Mi or Gi" . $bytes) }}
{{- end }}
{{- end }}
{{- range $resource, $limit := $limits }}
{{- $request := get $requests $resource }}
{{- if gt (include "claviger.amount" $request | float64) (include "claviger.amount" $limit | float64) }}
{{- if not (hasKey $givenRequests $resource) }}
{{- $_ := set $requests $resource $limit }}
{{- else if not (hasKey $givenLimits $resource) }}
{{- $_ := set $limits $resource $request }}
{{- else }}
{{- fail (printf "requests.%s is %v, which exceeds its limit of %v. Lower the request, or raise the limit" $resource $request $limit) }}
{{- end }}
{{- end }}
{{- end }}
{{- dict "requests" $requests "limits" $limits | toYaml }}
{{- end }}

{{/* extraEnv and the size of the heap. Options for Java, such as an agent, follow that size and can override it. */}}
{{- define "claviger.serverEnv" }}
{{- $java := dict "name" "CLAVIGER_JAVA_OPTS" "value" "-XX:MaxRAMPercentage=40" }}
{{- $others := list }}
{{- range .Values.extraEnv }}
{{- if eq .name "NUMBER" }}
{{- fail "extraEnv has NUMBER, which tells each node its name. Give your variable another name" }}
{{- else if ne .name $java.name }}
{{- $others = append $others . }}
{{- else if .valueFrom }}
{{- $java = . }}
{{- else if .value }}
{{- $_ := set $java "value" (print $java.value " " .value) }}
{{- end }}
{{- end }}
{{- append $others $java | toYaml }}
{{- end }}
