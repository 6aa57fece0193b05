{{/* The script files/check-nodes, as a client of the server on a host. */}}
{{- define "claviger.checkNodes" -}}
export CLAVIGER_URL=claviger://{{ .host }} CLAVIGER_TLS_CA=/etc/claviger/ca.crt CLAVIGER_PASSWORD_FILE=/etc/claviger/password
{{ .root.Files.Get "files/check-nodes" }}
{{- end }}
