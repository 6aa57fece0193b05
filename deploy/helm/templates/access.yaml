{{- with .Values.access }}
{{- $text := ternary (toString .) (toYaml .) (kindIs "string" .) }}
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
{{- $scrapes := and ($.Values.serviceMonitor).enabled (not ($.Values.serviceMonitor).passwordSecret) }}
{{- if and (or (gt (int $.Values.nodes) 1) $scrapes) (hasKey $identities "shared") }}
{{- if dig "shared" "allow" "*" "" $identities | toString | regexMatch "(?i)read|write|admin" | not }}
{{- fail "the identity shared needs the role read for \"*\", because the chart checks the servers with its password. Run: claviger access add shared --allow '*=read'" }}
{{- end }}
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
