{{- if .Release.IsUpgrade }}
{{- $name := include "goqueue.name" . }}
{{- /* A Secret or a ConfigMap can be part of the same upgrade. The check is impossible without its variables. */}}
{{- $hasVariables := true }}
{{- range .Values.env }}
{{- range $field, $source := pick (.valueFrom | default dict) "secretKeyRef" "configMapKeyRef" }}
{{- $stored := lookup "v1" (ternary "Secret" "ConfigMap" (eq $field "secretKeyRef")) $.Release.Namespace $source.name }}
{{- if not (or $source.optional (hasKey ($stored.data | default dict) $source.key)) }}{{ $hasVariables = false }}{{ end }}
{{- end }}
{{- end }}
{{- $isNewCertificate := and .Values.tls.secretName (not (has .Values.tls.secretName ((include "goqueue.liveVolumes" . | fromYaml).tls | default list))) }}
{{- if $hasVariables }}
# Validates the new configuration with the new image before anything changes. Kubernetes gives a new revision to every pod that it re-creates.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-check-{{ .Release.Revision }}
  annotations:
    helm.sh/hook: pre-upgrade
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-failed
spec:
  backoffLimit: 0
  activeDeadlineSeconds: 600
  ttlSecondsAfterFinished: 3600
  template:
    metadata:
      labels:
        sidecar.istio.io/inject: "false" # a sidecar would keep the pod running
      annotations:
        linkerd.io/inject: disabled
        goqueue/config: |
          {{- include "goqueue.config" . | trim | nindent 10 }}
    spec:
      {{- include "goqueue.hookPod" . | nindent 6 }}
      containers:
        - name: check
          image: {{ include "goqueue.image" . | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          # An image without --check-config only prints its version.
          args: ["--version", "--check-config", "--config", "/etc/goqueue/goqueue.yaml", "--set", "advertise.peer={{ $name }}-0.{{ $name }}-nodes.{{ .Release.Namespace }}.svc"]
          env:
            - { name: GOQUEUE_NODE_ID, value: {{ $name }}-0 }
            {{- include "goqueue.env" . | fromYamlArray | rest | toYaml | nindent 12 }}
          resources:
            requests: { memory: 256Mi, cpu: 100m }
            limits: { memory: 256Mi }
          securityContext: {{- include "goqueue.securityContext" . | nindent 12 }}
          volumeMounts:
            - { name: config, mountPath: /etc/goqueue/goqueue.yaml, subPath: goqueue.yaml }
            {{- if $isNewCertificate }}
            - { name: tls, mountPath: /etc/goqueue/tls }
            {{- end }}
      volumes:
        - name: config
          downwardAPI:
            items: [{ path: goqueue.yaml, fieldRef: { fieldPath: "metadata.annotations['goqueue/config']" } }]
        {{- if $isNewCertificate }}
        - name: tls
          secret: { secretName: {{ .Values.tls.secretName | quote }}, optional: true, items: [{ key: tls.crt, path: tls.crt }] }
        {{- end }}
{{- end }}
{{- end }}
