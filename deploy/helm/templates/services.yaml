{{- $name := include "claviger.name" . }}
# For clients. Each server passes them on to the one that leads.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  {{- include "claviger.metadata" (dict "root" $ "own" (dict "claviger.io/chart" .Chart.Name) "annotations" (.Values.service).annotations) | nindent 2 }}
spec:
  type: {{ (.Values.service).type | default "ClusterIP" }}
  selector:
    app: {{ $name }}
  # Without appProtocol, Istio would expect plain HTTP/2 on a port with the name grpc.
  ports:
    - name: text
      port: 7654
      appProtocol: tls
    - name: grpc
      port: 3144
      appProtocol: tls
    - name: https
      port: 3145
      appProtocol: tls
{{- if gt (int .Values.nodes) 1 }}
{{- range $i := until (int .Values.nodes) }}
---
# The address of one server for the others. It stays the same when the pod gets another one: a new leader would not reach
# a server whose old address it remembers. In the pod itself, this name is that of the host.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-{{ $i }}
  {{- include "claviger.metadata" (dict "root" $) | nindent 2 }}
spec:
  # The servers need each other before they are ready.
  publishNotReadyAddresses: true
  selector:
    statefulset.kubernetes.io/pod-name: {{ $name }}-{{ $i }}
  ports:
    - name: nodes
      port: 7660
      appProtocol: tls
    - name: text
      port: 7654
      appProtocol: tls
    - name: grpc
      port: 3144
      appProtocol: tls
    - name: https
      port: 3145
      appProtocol: tls
{{- end }}
{{- end }}
