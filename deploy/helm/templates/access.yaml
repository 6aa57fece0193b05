{{- if include "claviger.hasAccessFile" . }}
{{- $text := "" }}
{{- with .Values.access }}{{ $text = ternary (toString .) (toYaml .) (kindIs "string" .) }}{{ end }}
{{- $identities := fromYaml $text }}
{{- if kindIs "string" $identities.Error }}
{{- fail (printf "access is not the content of an access file. Pass a file with --set-file access=FILE, and check it with: claviger access ls --access-file FILE (%s)" $identities.Error) }}
{{- end }}
{{- range $name, $identity := $identities }}
{{- if and (kindIs "map" $identity) (toJson $identity.passwords | regexMatch "[${]") }}
{{- fail (printf "a password of %s in access is a placeholder, which nothing expands. Write its hash, from: claviger access add" $name) }}
{{- end }}
{{- end }}
{{- /* Without this role, a stopping pod would take the refusal for a cluster without a leader, and would not wait. */}}
{{- $scrapes := and ($.Values.serviceMonitor).enabled (not ($.Values.serviceMonitor).passwordSecret) (not (include "claviger.makesMonitoringPassword" .)) }}
{{- if and (or (gt (int $.Values.nodes) 1) $scrapes) (hasKey $identities "shared") }}
{{- if dig "shared" "allow" "*" "" $identities | toString | regexMatch "(?i)read|write|admin" | not }}
{{- fail "the identity shared needs the role read for \"*\", because the chart checks the servers with its password. Run: claviger access add shared --allow '*=read'" }}
{{- end }}
{{- end }}
{{- if include "claviger.makesMonitoringPassword" . }}
{{- $secret := printf "%s-monitoring" (include "claviger.name" .) }}
{{- $password := print "monitoring " (include "claviger.sharedPassword" .) | sha256sum }}
{{- $reader := dict "chart-monitoring" (dict "passwords" (list (print "sha256:" (sha256sum $password))) "allow" (dict "*" (list "read"))) }}
{{- /* Appending keeps the line numbers and the numbers of a file as they are, but a file in JSON needs a merge. */}}
{{- $longer := printf "%s\n%s\n" $text (toYaml $reader) }}
{{- $text = ternary $longer (toYaml (merge (dict) $reader $identities)) (hasKey (fromYaml $longer) "chart-monitoring") }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ $secret }}
  {{- include "claviger.metadata" (dict "root" $) | nindent 2 }}
data:
  password: {{ b64enc $password }}
---
{{- end }}
# The pods do not refer to the content, so a change restarts none of them.
apiVersion: v1
kind: Secret
metadata:
  name: {{ include "claviger.name" $ }}-access
  {{- include "claviger.metadata" (dict "root" $) | nindent 2 }}
data:
  access.yaml: {{ b64enc $text }}
{{- end }}
