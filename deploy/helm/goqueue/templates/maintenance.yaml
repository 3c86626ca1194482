{{- with (.Values.maintenance).pods }}
{{- $name := include "goqueue.name" $ }}
{{- range . }}
{{- if not (regexMatch (printf "^(all|%s-[0-9]+)$" $name) .) }}{{ fail (printf "maintenance.pods: expected all or a name such as %s-0, not %s" $name .) }}{{ end }}
{{- if ge (atoi (trimPrefix (printf "%s-" $name) .)) (int $.Values.replicas) }}{{ fail (printf "maintenance.pods: the release has no pod %s" .) }}{{ end }}
{{- end }}
# A container reads this when it starts. A change of the pod template would restart every pod, and stall at one that is not ready.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-maintenance
  labels: {{- include "goqueue.labels" $ | nindent 4 }}
data:
  GOQUEUE_MAINTENANCE_MODE: {{ join "," . | quote }}
{{- end }}
