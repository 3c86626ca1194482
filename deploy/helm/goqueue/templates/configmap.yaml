{{- $name := include "goqueue.name" . }}
{{- $config := include "goqueue.config" . }}
{{- $isMounted := has $name ((include "goqueue.liveVolumes" . | fromYaml).config | default list) }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
  labels: {{- include "goqueue.labels" . | nindent 4 }}
data:
  # This option matters only when the cluster forms. It is not in the pod template, so that changing `replicas` restarts no pod.
  expected-nodes: {{ index (fromYaml $config) "expected-nodes" | quote }}
  # Only the pods of earlier chart versions mount this file. It does not change until they have been replaced.
  goqueue.yaml: |
    {{- ternary (dig "data" "goqueue.yaml" $config (lookup "v1" "ConfigMap" .Release.Namespace $name)) $config $isMounted | trim | nindent 4 }}
