{{- if .Values.metrics.serviceMonitor }}
{{- $server := include "goqueue.server" . | fromYaml }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ include "goqueue.name" . }}
  labels:
    {{- include "goqueue.labels" . | nindent 4 }}
    {{- with .Values.metrics.labels }}{{ toYaml . | nindent 4 }}{{ end }}
spec:
  jobLabel: app.kubernetes.io/name # the alert rules select the job "goqueue"
  selector:
    matchLabels:
      {{- include "goqueue.selector" . | nindent 6 }}
      app.kubernetes.io/component: "nodes"
  endpoints:
    - port: metrics
      interval: 15s
      {{- if ne .Chart.Name "goqueue" }}
      relabelings: [{ targetLabel: job, replacement: goqueue }] # a subchart's alias changes the label
      {{- end }}
      {{- with .Values.metrics.keySecretName }}
      authorization:
        credentials: { name: {{ . | quote }}, key: key }
      {{- end }}
      {{- if $server.tls.metrics }}
      scheme: https
      tlsConfig:
        serverName: {{ include "goqueue.name" . }}.{{ .Release.Namespace }}.svc
        {{- with .Values.tls.secretName }}
        {{- /* Go accepts the server's own certificate as a CA. */}}
        {{- $data := (lookup "v1" "Secret" $.Release.Namespace .).data }}
        ca:
          secret: { name: {{ . | quote }}, key: {{ if and $data (not (get $data "ca.crt")) }}tls.crt{{ else }}ca.crt{{ end }} }
        {{- end }}
        {{- with $server.clientSecret }}
        cert:
          secret: { name: {{ . | quote }}, key: tls.crt }
        keySecret: { name: {{ . | quote }}, key: tls.key }
        {{- end }}
      {{- end }}
{{- end }}
{{- if .Values.metrics.rules }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ include "goqueue.name" . }}
  labels:
    {{- include "goqueue.labels" . | nindent 4 }}
    {{- with .Values.metrics.labels }}{{ toYaml . | nindent 4 }}{{ end }}
spec:
  {{- $rules := .Files.Get "files/goqueue.rules.yaml" }}
  {{- if .Values.metrics.serviceMonitor }}
  {{- /* A release without pods has no series, so only a rule that names the release can miss it beside another release. */}}
  {{- $absent := printf "absent(goqueue_build_info{namespace=%q, service=\"%s-nodes\"})" .Release.Namespace (include "goqueue.name" .) }}
  {{- $rules = replace "absent(goqueue_build_info)" $absent $rules }}
  {{- end }}
  {{- $rules | nindent 2 }}
{{- end }}
{{- if .Values.metrics.dashboards }}
{{- range $path, $_ := .Files.Glob "files/grafana/*.json" }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "goqueue.name" $ }}-{{ base $path | trimSuffix ".json" }}
  labels:
    {{- include "goqueue.labels" $ | nindent 4 }}
    grafana_dashboard: "1"
    {{- with $.Values.metrics.labels }}{{ toYaml . | nindent 4 }}{{ end }}
data:
  {{ base $path }}: {{ $.Files.Get $path | toJson }}
{{- end }}
{{- end }}
