{{- $server := include "goqueue.server" . | fromYaml -}}
# The Service for clients. It routes to any ready node.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "goqueue.name" . }}
  labels: {{- include "goqueue.labels" . | nindent 4 }}
spec:
  selector: {{- include "goqueue.selector" . | nindent 4 }}
  ports:
    - { name: http, port: 8080, targetPort: http }
    - { name: grpc, port: 9000, targetPort: grpc{{ if not $server.tls.grpc }}, appProtocol: kubernetes.io/h2c{{ end }} }
    {{- with $server.ports.kafka }}
    - { name: kafka, port: {{ . }}, targetPort: kafka }
    {{- end }}
    {{- with $server.ports.sqs }}
    - { name: sqs, port: {{ . }}, targetPort: sqs }
    {{- end }}
---
# Gives each pod a DNS name, even before the pod is ready. Nodes use these names to find each other, and clients to reach leaders.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "goqueue.name" . }}-nodes
  labels:
    {{- include "goqueue.labels" . | nindent 4 }}
    app.kubernetes.io/component: "nodes"
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- include "goqueue.selector" . | nindent 4 }}
  ports:
    {{- range $port, $number := $server.ports }}
    - { name: {{ $port }}, port: {{ $number }}, targetPort: {{ $port }} }
    {{- end }}
