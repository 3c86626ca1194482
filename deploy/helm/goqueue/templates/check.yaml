{{- if .Release.IsUpgrade }}
{{- $name := include "goqueue.name" . }}
{{- /* A Secret or a ConfigMap can be part of the same upgrade, so it may not exist yet. */}}
{{- $env := include "goqueue.env" . | fromYamlArray }}
{{- range $env }}{{ range values (pick (.valueFrom | default dict) "secretKeyRef" "configMapKeyRef") }}{{ $_ := set . "optional" true }}{{ end }}{{ end }}
# Validates the new configuration with the new image before anything changes. Kubernetes gives a new revision to every pod that it re-creates.
apiVersion: v1
kind: Pod
metadata:
  name: {{ $name }}-check-config
  labels:
    sidecar.istio.io/inject: "false" # a sidecar would keep the pod running
  annotations:
    linkerd.io/inject: disabled
    helm.sh/hook: pre-upgrade,pre-rollback
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-failed
    goqueue/config: |
      {{- include "goqueue.config" . | trim | nindent 6 }}
spec:
  {{- include "goqueue.hookPod" . | nindent 2 }}
  containers:
    - name: check
      image: {{ include "goqueue.image" . | quote }}
      imagePullPolicy: {{ .Values.image.pullPolicy }}
      # An image without --check-config only prints its version.
      args: ["--version", "--check-config", "--config", "/etc/goqueue/goqueue.yaml", "--set", "advertise.peer={{ $name }}-0.{{ $name }}-nodes"]
      env: {{- toYaml $env | nindent 8 }}
      resources:
        requests: { memory: 256Mi, cpu: 100m }
        limits: { memory: 256Mi }
      securityContext: {{- include "goqueue.securityContext" . | nindent 8 }}
      volumeMounts:
        - { name: config, mountPath: /etc/goqueue }
  volumes:
    - name: config
      downwardAPI:
        items: [{ path: goqueue.yaml, fieldRef: { fieldPath: "metadata.annotations['goqueue/config']" } }]
{{- end }}
