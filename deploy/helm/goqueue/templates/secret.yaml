{{- $server := include "goqueue.server" . | fromYaml }}
{{- if $server.generatesPeerSecret }}
{{- $existing := lookup "v1" "Secret" .Release.Namespace $server.peerSecret }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ $server.peerSecret }}
  labels: {{- include "goqueue.labels" . | nindent 4 }}
# `helm template` cannot read the existing secret and generates another one. Applying that one must fail, not split the cluster.
immutable: true
data:
  cluster-secret: {{ dig "data" "cluster-secret" (randAlphaNum 48 | b64enc) $existing | quote }}
{{- end }}
