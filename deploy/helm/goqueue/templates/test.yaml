{{- $name := include "goqueue.name" . }}
{{- $server := include "goqueue.server" . | fromYaml }}
{{- $keySecret := (.Values.test).keySecretName | default (.Values.adminKey).secretName }}
# `helm test` publishes messages to a temporary topic through the Service, and consumes them.
apiVersion: v1
kind: Pod
metadata:
  name: {{ $name }}-test
  labels: # without the selector's labels, so that no Service routes to this pod
    goqueue/test-of: {{ $name | quote }}
  annotations:
    helm.sh/hook: test
    helm.sh/hook-delete-policy: before-hook-creation
spec:
  {{- include "goqueue.hookPod" . | nindent 2 }}
  containers:
    - name: test
      image: {{ include "goqueue.image" . | quote }}
      imagePullPolicy: {{ .Values.image.pullPolicy }}
      command: ["/opt/goqueue/goqueue", "bench", "queue", "--messages", "100", "--size", "100", "--warm-up", "0s"]
      env:
        - { name: GOQUEUE_SERVER, value: "{{ if $server.tls.grpc }}https://{{ end }}{{ $name }}.{{ .Release.Namespace }}.svc:9000" }
        {{- range $variable, $value := include "goqueue.cliTls" . | fromYaml }}
        - { name: {{ $variable }}, value: {{ $value }} }
        {{- end }}
        {{- if and $server.auth $keySecret }}
        - name: GOQUEUE_API_KEY
          valueFrom:
            secretKeyRef: { name: {{ $keySecret | quote }}, key: {{ if (.Values.test).keySecretName }}key{{ else }}admin.key{{ end }} }
        {{- end }}
      resources:
        requests: { memory: 256Mi, cpu: 100m }
        limits: { memory: 256Mi }
      securityContext: {{- include "goqueue.securityContext" . | nindent 8 }}
      volumeMounts:
        {{- if .Values.tls.secretName }}
        - { name: tls, mountPath: /etc/goqueue/tls }
        {{- end }}
        {{- if $server.clientSecret }}
        - { name: client-tls, mountPath: /etc/goqueue/client-tls }
        {{- end }}
  volumes:
    {{- with .Values.tls.secretName }}
    - name: tls
      secret: { secretName: {{ . | quote }}, defaultMode: 0440, optional: true, items: [{ key: ca.crt, path: ca.crt }, { key: tls.crt, path: tls.crt }] }
    {{- end }}
    {{- with $server.clientSecret }}
    - name: client-tls
      secret: { secretName: {{ . | quote }}, defaultMode: 0440 }
    {{- end }}
