{{- if (.Values.external).domain }}
{{- $server := include "goqueue.server" . | fromYaml }}
{{- if not $server.auth }}{{ fail "external.domain exposes the nodes outside the cluster, so it needs config.auth.enabled=true" }}{{ end }}
{{- range $index := until (int .Values.replicas) }}
{{- $pod := printf "%s-%d" (include "goqueue.name" $) $index }}
---
# Kafka and gRPC clients connect to the leader of each partition, so every pod needs its own external address.
apiVersion: v1
kind: Service
metadata:
  name: {{ $pod }}-external
  labels: {{- include "goqueue.labels" $ | nindent 4 }}
  annotations:
    {{- $hostname := dict "external-dns.alpha.kubernetes.io/hostname" (printf "%s.%s" $pod $.Values.external.domain) }}
    {{- merge (deepCopy ($.Values.external.annotations | default dict)) $hostname | toYaml | nindent 4 }}
spec:
  type: LoadBalancer
  publishNotReadyAddresses: true # a stopping node serves its partitions until it has handed them over
  {{- with $.Values.external.sourceRanges }}
  loadBalancerSourceRanges: {{- toYaml . | nindent 4 }}
  {{- end }}
  selector:
    {{- include "goqueue.selector" $ | nindent 4 }}
    statefulset.kubernetes.io/pod-name: {{ $pod }}
  ports:
    - { name: grpc, port: {{ $server.ports.grpc }}, targetPort: grpc }
    {{- $listener := ternary "kafka-external" "kafka" (hasKey $server.ports "kafka-external") }}
    {{- with get $server.ports $listener }}
    - { name: kafka, port: {{ . }}, targetPort: {{ $listener }} }
    {{- end }}
{{- end }}
{{- if $server.ports.sqs }}
---
# Any node serves any SQS request, so one address routes to all ready pods.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "goqueue.name" . }}-sqs-external
  labels: {{- include "goqueue.labels" . | nindent 4 }}
  annotations:
    {{- $hostname := dict "external-dns.alpha.kubernetes.io/hostname" (printf "%s-sqs.%s" (include "goqueue.name" .) .Values.external.domain) }}
    {{- merge (deepCopy (.Values.external.annotations | default dict)) $hostname | toYaml | nindent 4 }}
spec:
  type: LoadBalancer
  {{- with .Values.external.sourceRanges }}
  loadBalancerSourceRanges: {{- toYaml . | nindent 4 }}
  {{- end }}
  selector: {{- include "goqueue.selector" . | nindent 4 }}
  ports:
    - { name: sqs, port: {{ $server.ports.sqs }}, targetPort: sqs }
{{- end }}
{{- end }}
