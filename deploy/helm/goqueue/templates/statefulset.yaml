{{- if eq (toString .Values.enabled) "false" }}{{ fail "enabled=false works only as the condition of a dependency in a parent chart" }}{{ end }}
{{- $name := include "goqueue.name" . }}
{{- $server := include "goqueue.server" . | fromYaml }}
{{- $probe := printf "port: %s%s" $server.probePort (ternary ", scheme: HTTPS" "" (get $server.tls $server.probePort)) }}
{{- $live := include "goqueue.liveVolumes" . | fromYaml }}
{{- $withPeerTls := len (get $live "peer-tls" | default list) }}{{ $pods := len ($live.config | default list) }}
{{- if and (gt $pods 1) (eq $withPeerTls (ternary 0 $pods (ne .Values.peerTls.secretName ""))) }}
{{- fail (printf "peerTls cannot be turned on or off one pod at a time, because nodes with and without TLS cannot connect. Stop all pods with `kubectl -n %s delete statefulset %s --cascade=foreground`, which keeps the volumes, and repeat this command." .Release.Namespace $name) }}
{{- end }}
{{- $looksUpZone := eq (include "goqueue.rackSource" .) "node" }}
{{- $needsTmp := true }}
{{- range .Values.extraVolumeMounts }}{{ if eq (clean .mountPath) "/tmp" }}{{ $needsTmp = false }}{{ end }}{{ end }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels: {{- include "goqueue.labels" . | nindent 4 }}
spec:
  serviceName: {{ $name }}-nodes
  replicas: {{ .Values.replicas }}
  podManagementPolicy: Parallel # no node is ready before the cluster has formed
  minReadySeconds: 10
  updateStrategy:
    type: RollingUpdate
    rollingUpdate: { partition: {{ .Values.updatePartition }} }
  selector:
    matchLabels: {{- include "goqueue.selector" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- with .Values.podLabels }}{{ toYaml . | nindent 8 }}{{ end }}
        {{- include "goqueue.labels" . | nindent 8 }}
      annotations:
        {{- with .Values.podAnnotations }}{{ toYaml . | nindent 8 }}{{ end }}
        {{- if not (hasKey (.Values.podAnnotations | default dict) "cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes") }}
        cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes: zone,staging
        {{- end }}
        # The configuration file is part of the revision, so a wrong one stops only the first pod that gets it.
        goqueue/config: |
          {{- omit (include "goqueue.config" . | fromYaml) "expected-nodes" | toYaml | nindent 10 }}
    spec:
      enableServiceLinks: false # otherwise a Service named goqueue-http would set GOQUEUE_HTTP_PORT
      automountServiceAccountToken: false
      {{- with .Values.serviceAccountName | default (ternary $name "" $looksUpZone) }}
      serviceAccountName: {{ . | quote }}
      {{- end }}
      terminationGracePeriodSeconds: {{ .Values.terminationGracePeriodSeconds }}
      {{- with .Values.image.pullSecrets }}
      imagePullSecrets: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.priorityClassName }}
      priorityClassName: {{ . | quote }}
      {{- end }}
      securityContext: {{- include "goqueue.podSecurityContext" . | nindent 8 }}
      {{- with .Values.affinity }}
      affinity: {{- toYaml . | nindent 8 }}
      {{- end }}
      topologySpreadConstraints:
        {{- with .Values.topologySpreadConstraints }}
        {{- toYaml . | nindent 8 }}
        {{- else }}
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: DoNotSchedule
          labelSelector:
            matchLabels: {{- include "goqueue.selector" . | nindent 14 }}
        - topologyKey: {{ include "goqueue.zoneLabel" . }}
          maxSkew: 1
          {{- with (.Values.zones).minimum }}
          minDomains: {{ . }}
          whenUnsatisfiable: DoNotSchedule
          {{- else }}
          whenUnsatisfiable: ScheduleAnyway
          {{- end }}
          labelSelector:
            matchLabels: {{- include "goqueue.selector" . | nindent 14 }}
        {{- end }}
      {{- with .Values.nodeSelector }}
      nodeSelector: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.tolerations }}
      tolerations: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- if $looksUpZone }}
      initContainers:
        - name: zone
          image: {{ include "goqueue.image" . | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          command: ["/opt/goqueue/goqueue", "cluster", "kubernetes-zone"]
          args: ["$(NODE_NAME)", {{ include "goqueue.zoneLabel" . | quote }}, "/etc/goqueue/account", "/etc/goqueue/zone/rack"]
          env:
            - { name: NODE_NAME, valueFrom: { fieldRef: { fieldPath: spec.nodeName } } }
          resources:
            requests: { memory: 256Mi, cpu: 100m }
            limits: { memory: 256Mi }
          securityContext: {{- include "goqueue.securityContext" . | nindent 12 }}
          volumeMounts:
            - { name: zone, mountPath: /etc/goqueue/zone }
            - { name: zone-account, mountPath: /etc/goqueue/account } # the broker's container gets no token
      {{- end }}
      containers:
        - name: goqueue
          image: {{ include "goqueue.image" . | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args: ["--config", "/etc/goqueue/goqueue.yaml", "--set", "advertise.peer=$(GOQUEUE_NODE_ID).{{ $name }}-nodes.{{ .Release.Namespace }}.svc"]
          env: {{- include "goqueue.env" . | nindent 12 }}
          envFrom:
            - configMapRef: { name: {{ $name }}-maintenance, optional: true }
          ports:
            {{- range $port, $number := $server.ports }}
            - { name: {{ $port }}, containerPort: {{ $number }} }
            {{- end }}
          # Liveness checks only this process. Readiness also fails while this node is fenced or cut off from the cluster.
          startupProbe:
            httpGet: { path: /health, {{ $probe }} }
            periodSeconds: 5
            failureThreshold: 120
          livenessProbe:
            httpGet: { path: /health, {{ $probe }} }
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: { path: /ready, {{ $probe }} }
            periodSeconds: 5
            timeoutSeconds: 5
          lifecycle:
            preStop:
              # Waits until the other nodes have a quorum and enough in-sync replicas without this pod.
              exec: { command: ["/opt/goqueue/goqueue", "cluster", "safe-to-stop", "--wait", "{{ sub .Values.terminationGracePeriodSeconds 45 }}s"] }
          resources:
            requests: { memory: {{ .Values.resources.memory | quote }}, cpu: {{ .Values.resources.cpu | quote }} }
            limits: { memory: {{ .Values.resources.memory | quote }} }
          securityContext: {{- include "goqueue.securityContext" . | nindent 12 }}
          volumeMounts:
            - { name: data, mountPath: /var/lib/goqueue }
            - { name: config, mountPath: /etc/goqueue/goqueue.yaml, subPath: goqueue.yaml }
            {{- if .Values.tls.secretName }}
            - { name: tls, mountPath: /etc/goqueue/tls }
            {{- end }}
            {{- if .Values.peerTls.secretName }}
            - { name: peer-tls, mountPath: /etc/goqueue/peer-tls }
            {{- end }}
            {{- if $server.clientSecret }}
            - { name: client-tls, mountPath: /etc/goqueue/client-tls }
            {{- end }}
            {{- if (.Values.adminKey).secretName }}
            - { name: admin-key, mountPath: /etc/goqueue/admin-key }
            {{- end }}
            {{- if $server.peerSecret }}
            - { name: peer-auth, mountPath: /etc/goqueue/peer-auth }
            {{- end }}
            {{- if $server.sqsSecret }}
            - { name: sqs, mountPath: /etc/goqueue/sqs }
            {{- end }}
            {{- if (.Values.tiering).credentialsSecretName }}
            - { name: tiering, mountPath: /etc/goqueue/tiering }
            {{- end }}
            {{- if $looksUpZone }}
            - { name: zone, mountPath: /etc/goqueue/zone }
            {{- end }}
            {{- if $needsTmp }}
            - { name: staging, mountPath: /tmp } # for goqueue snapshot
            {{- end }}
            {{- with .Values.extraVolumeMounts }}{{ toYaml . | nindent 12 }}{{ end }}
      volumes:
        - name: config
          downwardAPI:
            items: [{ path: goqueue.yaml, fieldRef: { fieldPath: "metadata.annotations['goqueue/config']" } }]
        {{- with .Values.tls.secretName }}
        - name: tls
          secret: { secretName: {{ . | quote }}, defaultMode: 0440 }
        {{- end }}
        {{- with .Values.peerTls.secretName }}
        - name: peer-tls
          secret: { secretName: {{ . | quote }}, defaultMode: 0440 }
        {{- end }}
        {{- with $server.clientSecret }}
        - name: client-tls
          secret: { secretName: {{ . | quote }}, defaultMode: 0440 }
        {{- end }}
        {{- with (.Values.adminKey).secretName }}
        - name: admin-key
          secret: { secretName: {{ . | quote }}, defaultMode: 0440 }
        {{- end }}
        {{- with $server.peerSecret }}
        - name: peer-auth
          secret: { secretName: {{ . | quote }}, defaultMode: 0440 }
        {{- end }}
        {{- with $server.sqsSecret }}
        - name: sqs
          secret: { secretName: {{ . | quote }}, defaultMode: 0440 }
        {{- end }}
        {{- with (.Values.tiering).credentialsSecretName }}
        - name: tiering
          secret: { secretName: {{ . | quote }}, defaultMode: 0440 }
        {{- end }}
        {{- if $looksUpZone }}
        - { name: zone, emptyDir: {} }
        - name: zone-account
          projected:
            sources:
              - serviceAccountToken: { path: token }
              - configMap: { name: kube-root-ca.crt }
        {{- end }}
        {{- if $needsTmp }}
        - { name: staging, emptyDir: {} }
        {{- end }}
        {{- with .Values.extraVolumes }}{{ toYaml . | nindent 8 }}{{ end }}
  # This field is immutable, so it contains nothing that changes with the chart version, such as labels.
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: ["ReadWriteOnce"]
        {{- if not (kindIs "invalid" .Values.storage.storageClass) }}
        storageClassName: {{ .Values.storage.storageClass | quote }}
        {{- end }}
        resources:
          requests: { storage: {{ .Values.storage.size | quote }} }
