{{/* Fails on values that the running release cannot take. Helm has changed nothing at that point. */}}
{{- define "claviger.refuseChanges" }}
{{- $running := lookup "apps/v1" "StatefulSet" .Release.Namespace (include "claviger.name" .) }}
{{- include "claviger.refuseNodes" . }}
{{- include "claviger.refusePasswords" . }}
{{- if and (not $running) (lt (include "claviger.amount" .Values.storage | float64) 1e6) }}
{{- fail (printf "storage is %v, which Kubernetes reads as bytes. Use the unit Mi or Gi" .Values.storage) }}
{{- end }}
{{- include "claviger.refuseImage" (dict "root" . "running" $running) }}
{{- if $running }}
{{- include "claviger.refuseVolumes" (dict "root" . "running" $running) }}
{{- else if .Release.IsUpgrade }}
{{- include "claviger.refuseName" . }}
{{- end }}
{{- end }}

{{/* The password is a file of the secret. The server would not start with a second one. */}}
{{- define "claviger.refusePasswords" }}
{{- $given := false }}
{{- range .Values.options }}{{ $given = or $given (regexMatch "^\\s*--password([=\\s]|$)" .) }}{{ end }}
{{- range .Values.extraEnv }}{{ $given = or $given (eq .name "CLAVIGER_PASSWORD") }}{{ end }}
{{- if $given }}
{{- fail (printf "options or extraEnv has a password. Remove it, and put the password itself into the key password of the secret %s" .Values.secret) }}
{{- end }}
{{- if regexMatch "[${]" .Values.secret }}
{{- fail "secret has a placeholder, which the chart does not expand. Write the name of the secret" }}
{{- end }}
{{- end }}

{{/* Counts the services of the nodes, because they stay when the StatefulSet is scaled or deleted. */}}
{{- define "claviger.refuseNodes" }}
{{- $name := include "claviger.name" . }}
{{- $nodes := int .Values.nodes }}
{{- if has $nodes (list 1 3 5 7) | not }}
{{- fail (printf "nodes is %v. A cluster has 3, 5 or 7 nodes, and a single server is 1" .Values.nodes) }}
{{- end }}
{{- if lookup "v1" "Service" .Release.Namespace $name | dig "spec" "selector" "app" "" | eq $name }}
{{- $running := 1 }}
{{- range $count := list 3 5 7 }}
{{- $last := printf "%s-%d" $name (sub $count 1) }}
{{- if lookup "v1" "Service" $.Release.Namespace $last | dig "spec" "selector" "statefulset.kubernetes.io/pod-name" "" }}
{{- $running = $count }}
{{- end }}
{{- end }}
{{- if ne $running $nodes }}
{{- if or (eq $running 1) (eq $nodes 1) }}
{{- fail (printf "nodes is %d, but the release has %d. An upgrade cannot switch between a single server and a cluster. See \"Change the number of nodes\" in docs/kubernetes.md" $nodes $running) }}
{{- else if ne (int .Values.resizeFrom) $running }}
{{- fail (printf "nodes is %d, but the release has %d. Set nodes=%d, or follow \"Change the number of nodes\" in docs/kubernetes.md" $nodes $running $running) }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{- define "claviger.refuseImage" }}
{{- $given := .root.Values.image }}
{{- $image := include "claviger.image" .root }}
{{- $running := "" }}
{{- with .running }}{{ $running = (first .spec.template.spec.containers).image }}{{ end }}
{{- if and (kindIs "map" $given) (ne $image $running) }}
{{- /* YAML keeps all digits of a date such as 20261229. */}}
{{- if and (kindIs "float64" $given.tag) (not (toJson $given.tag | regexMatch "^20[0-9]{6,12}$")) }}
{{- fail "image.tag is a number, and YAML reads 1.10 as 1.1. Put it in quotes, or use --set-string" }}
{{- else if and $running (not $given.repository) (ne (regexFind "^[^:@]*" $image) (regexFind "^[^:@]*" $running)) }}
{{- fail (printf "image has no repository, but the release runs %s. Set image.repository too" $running) }}
{{- end }}
{{- end }}
{{- end }}

{{- define "claviger.refuseVolumes" }}
{{- $values := .root.Values }}
{{- $name := .running.metadata.name }}
{{- $claim := (first .running.spec.volumeClaimTemplates).spec }}
{{- $size := $claim.resources.requests.storage }}
{{- $wanted := toJson $values.storage | trimAll "\"" }}
{{- $growth := subf (include "claviger.amount" $wanted) (include "claviger.amount" $size) }}
{{- $class := $claim.storageClassName | default (hasKey $claim "storageClassName" | ternary "-" "") }}
{{- $wantedClass := $values.storageClass | default "" }}
{{- $kubectl := printf "  kubectl -n %s" .root.Release.Namespace }}
{{- $orphan := printf "%s delete statefulset %s --cascade=orphan\n" $kubectl $name }}
{{- $manual := "See \"Change the volumes\" in docs/kubernetes.md" }}
{{- $replace := printf "The nodes need new volumes. Run this, which stops no pod:\n%sThen repeat the upgrade, and replace one volume at a time. %s" $orphan $manual }}
{{- if eq (int $values.nodes) 1 }}
{{- $replace = "The server needs a new volume: back it up, and restore the backup in a new release. See docs/recovery.md" }}
{{- end }}
{{- if ne $wantedClass $class }}
{{- fail (printf "storageClass is %q, but the release has %q. %s" $wantedClass $class $replace) }}
{{- else if lt $growth 0.0 }}
{{- fail (printf "storage is %s, but the release has %s, and a volume cannot shrink. %s" $wanted $size $replace) }}
{{- else if gt $growth 0.0 }}
{{- $patch := dict "spec" (dict "resources" (dict "requests" (dict "storage" $wanted))) | toJson }}
{{- $enlarge := printf "%s get pvc -l app=%s -o name | xargs %s patch -p '%s'\n" $kubectl $name (trim $kubectl) $patch }}
{{- fail (printf "storage is %s, but the release has %s, and an upgrade cannot enlarge volumes. Run this, which stops no pod:\n%s%sThen repeat the upgrade. %s" $wanted $size $enlarge $orphan $manual) }}
{{- end }}
{{- end }}

{{/*
Another name would start empty servers, which grant the locks that clients hold. Looks for the service for clients, because
a change of the volumes deletes the StatefulSet.
*/}}
{{- define "claviger.refuseName" }}
{{- $name := include "claviger.name" . }}
{{- range (lookup "v1" "Service" .Release.Namespace "").items }}
{{- $release := dig "metadata" "annotations" "meta.helm.sh/release-name" "" . }}
{{- $chart := dig "metadata" "labels" "claviger.io/chart" $.Chart.Name . }}
{{- $forClients := and (dig "spec" "selector" "app" "" . | eq .metadata.name) .spec.ports (eq (int (first .spec.ports).port) 7654) }}
{{- if and (eq $release $.Release.Name) (eq $chart $.Chart.Name) $forClients (ne .metadata.name $name) }}
{{- fail (printf "the name is %s, but the release has %s, and volumes cannot be renamed. Set fullnameOverride=%[2]s, or restore a backup in a new release" $name .metadata.name) }}
{{- end }}
{{- end }}
{{- end }}
