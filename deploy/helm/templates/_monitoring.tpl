{{/* The shared password, in Base64. It is empty without a cluster, as for helm template and Argo CD. */}}
{{- define "claviger.sharedPassword" }}
{{- lookup "v1" "Secret" .Release.Namespace .Values.secret | dig "data" "password" "" }}
{{- end }}
