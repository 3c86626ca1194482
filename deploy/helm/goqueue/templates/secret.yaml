{{- $server := include "goqueue.server" . | fromYaml }}
{{- $generated := printf "%s-peer-auth" (include "goqueue.name" .) }}
{{- $isMounted := has $generated (get (include "goqueue.liveVolumes" . | fromYaml) "peer-auth" | default list) }}
{{- $existing := dict }}
{{- if or $server.generatesPeerSecret $isMounted }}{{ $existing = lookup "v1" "Secret" .Release.Namespace $generated }}{{ end }}
{{- /* A pod of the previous revision needs the generated Secret when it is re-created. */}}
{{- if or $server.generatesPeerSecret (eq (dig "metadata" "annotations" "meta.helm.sh/release-name" "" $existing) .Release.Name) }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ $generated }}
  labels: {{- include "goqueue.labels" . | nindent 4 }}
# `helm template` cannot read the existing secret and generates another one. Applying that one must fail, not split the cluster.
immutable: true
data:
  cluster-secret: {{ dig "data" "cluster-secret" (randAlphaNum 48 | b64enc) $existing | quote }}
{{- end }}
{{- if $server.generatesSqsSecret }}
{{- $existing := lookup "v1" "Secret" .Release.Namespace $server.sqsSecret }}
---
apiVersion: v1
kind: Secret
metadata:
  name: {{ $server.sqsSecret }}
  labels: {{- include "goqueue.labels" . | nindent 4 }}
  annotations:
    helm.sh/resource-policy: keep # like the volumes, because the AWS secrets of the stored API keys are derived from it
immutable: true
data:
  sqs-secret: {{ dig "data" "sqs-secret" (randAlphaNum 48 | b64enc) $existing | quote }}
{{- end }}
