{{/* The script files/check-nodes, as a client of the server on a host. */}}
{{- define "claviger.checkNodes" -}}
export CLAVIGER_URL=claviger://{{ .host }} CLAVIGER_TLS_CA=/etc/claviger/ca.crt CLAVIGER_PASSWORD_FILE=/etc/claviger/password
# These are for the server, which may have the port of an agent.
unset CLAVIGER_JAVA_OPTS
{{ .root.Files.Get "files/check-nodes" }}
{{- end }}
