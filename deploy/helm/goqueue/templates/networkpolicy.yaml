{{- if .Values.access.networkPolicy }}
{{- $server := include "goqueue.server" . | fromYaml }}
{{- $kafka := ternary ", { port: kafka }" "" (hasKey $server.ports "kafka") }}
{{- $external := ternary ", { port: kafka-external }" "" (hasKey $server.ports "kafka-external") }}
{{- $sqs := ternary ", { port: sqs }" "" (hasKey $server.ports "sqs") }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "goqueue.name" . }}
  labels: {{- include "goqueue.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels: {{- include "goqueue.selector" . | nindent 6 }}
  policyTypes: ["Ingress"]
  ingress:
    - ports: [{ port: http }, { port: grpc }{{ $kafka }}{{ $external }}{{ $sqs }}]
      from: {{- .Values.access.from | default (list (dict "podSelector" dict)) | toYaml | nindent 8 }}
    - ports: [{ port: http }, { port: grpc }, { port: peer }{{ $kafka }}{{ $sqs }}]
      from:
        - podSelector:
            matchLabels: {{- include "goqueue.selector" . | nindent 14 }}
    - ports: [{ port: grpc }]
      from:
        - podSelector:
            matchLabels: { goqueue/test-of: {{ include "goqueue.name" . | quote }} }
    - ports: [{ port: metrics }] # open to all sources, because Prometheus usually runs in another namespace
    {{- if (.Values.external).domain }}
    - ports: [{ port: grpc }{{ $external | default $kafka }}{{ $sqs }}] # a load balancer may hide the client's address; external.sourceRanges filters there
    {{- end }}
{{- end }}
