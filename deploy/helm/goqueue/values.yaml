# docs/operate/kubernetes.md describes how to install and operate a release. deploy/production/values.yaml is a complete example.

# For the `condition` of a parent chart.
enabled: true

# Number of nodes. With 3, no acknowledged message is lost when one node fails. Use 1 for evaluation only.
# The chart rejects 2, because a cluster of two nodes tolerates no failure.
replicas: 3

image:
  repository: goqueue
  tag: ""         # empty: the chart's appVersion
  digest: ""      # sha256:..., overrides the tag
  pullPolicy: IfNotPresent
  pullSecrets: []

storage:
  size: 20Gi
  storageClass: null   # null: the cluster's default; "": no class, for manually provisioned volumes

# The memory request equals the limit, so that the pod is not evicted under memory pressure.
# There is no CPU limit, because the other nodes can mistake a throttled node for a failed one.
resources:
  memory: 2Gi
  cpu: "1"

# The object store for tiered topics and continuous backup (docs/operate/object-store.md). Other tiering options belong in `config`.
tiering:
  url: "" # s3://BUCKET/PREFIX
  region: ""
  endpoint: "" # only for S3-compatible servers
  credentialsSecretName: "" # a Secret with an AWS credentials file under the key `credentials`; changes need no restart
  credentialChain: false # use an IAM role instead of the Secret

# An existing ServiceAccount for the pods, for example one with an IAM role.
serviceAccountName: ""

# Options of goqueue-server, as in its configuration file (docs/reference/configuration.md). The server does not start with an unknown key
# or an invalid value, and its log names the option. Set kafka-port or sqs-port here to enable and expose that listener.
# The chart reads the ports, the TLS options and auth.enabled from here, so give these options literal values, not ${NAME}.
config: {}

# Environment variables of the container. `config` can refer to them as ${NAME}, for example to read a value from a Secret.
env: []

# One bootstrap admin key for all nodes: a Secret with the key admin.key. If this is empty, each node accepts only its own key, so the
# goqueue command in a pod needs --key-file for commands that connect to other nodes, such as produce and debug bundle.
adminKey:
  secretName: ""

# With authentication and without adminKey, `helm test` needs a Secret whose entry "key" is an API key with the role admin.
test:
  keySecretName: ""

# Mutual TLS between nodes: a Secret with tls.crt, tls.key and ca.crt. See docs/operate/tls.md.
# To turn it on or off in a running release, all pods must stop together.
peerTls:
  secretName: ""

# The cluster secret, with which nodes authenticate each other: a Secret with the key cluster-secret.
# If this is empty, authentication is on and peerTls is not set, the chart generates the Secret.
# Set it if you deploy with `helm template` or Argo CD, which cannot keep a generated value.
peerAuth:
  secretName: ""

# The secret from which the nodes derive the AWS secrets of API keys: a Secret with the key sqs-secret.
# If this is empty, authentication is on and config.sqs-port is set, the chart generates the Secret.
# Set it if you deploy with `helm template` or Argo CD, which cannot keep a generated value.
sqs:
  secretName: ""

# TLS for clients: a Secret with tls.crt, tls.key and optionally ca.crt. The certificate must cover NAME.NAMESPACE.svc and
# *.NAME-nodes.NAMESPACE.svc, where NAME is the name of the client Service, and *.DOMAIN if external.domain is set.
# The metrics port uses TLS only if config.metrics-tls.certificate is "shared".
tls:
  secretName: ""
  # With config.tls.client-certificates=required: a Secret with the client certificate (tls.crt, tls.key) of the preStop hook and the
  # ServiceMonitor. If this is empty they present the server's certificate, which must then be valid for client authentication.
  clientSecretName: ""

# The DNS suffix of the Kubernetes cluster. The nodes accept the Services' names with this suffix in the Host header.
clusterDomain: cluster.local

# Access for clients outside Kubernetes: one LoadBalancer Service per pod for Kafka and gRPC, and one more for SQS.
# Needs config.auth.enabled=true. With config.kafka-external-port, Kafka clients inside Kubernetes keep the internal addresses.
external:
  domain: ""         # each pod advertises POD.DOMAIN; empty: no external access
  annotations: {}    # for every LoadBalancer Service
  sourceRanges: []   # CIDR blocks that may connect; empty: all

# The pods that may reach the client ports, as the `from` list of a NetworkPolicy. Empty: all pods in the release's namespace.
access:
  networkPolicy: true
  from: []

metrics:
  serviceMonitor: false   # needs the Prometheus operator
  # With authentication: a Secret whose entry "key" is an API key that may describe the cluster. If this is empty and serviceMonitor is
  # true, the chart sets auth.open-metrics, and every pod that can reach the metrics port can read the metrics.
  keySecretName: ""
  rules: false            # alert rules as a PrometheusRule; needs the Prometheus operator
  dashboards: false       # ConfigMaps with the label that Grafana's sidecar selects
  labels: {}              # added to these three resources, to match the operator's selectors

# One release spans all zones. Each pod's zone is its rack, and the broker places the replicas of a partition in different racks.
zones:
  # The number of zones that the pods must use; a pod stays pending otherwise. 0: spread the pods where possible.
  minimum: 0
  # Kubernetes 1.35 and later copy the zone label to each pod. For earlier versions or another label, set this to true:
  # an init container then reads the label from the node, with a ClusterRole that the chart creates.
  nodeLookup: false
  label: topology.kubernetes.io/zone

# One rack for all pods, instead of their zones; "none" for no rack.
rack: ""

# The pods that start without opening their data directory, such as [goqueue-1] or [all]. It applies when a pod restarts.
maintenance:
  pods: []

# Fields that replace those of the chart. By default, the pods meet the restricted Pod Security Standard and run as user 10001.
podSecurityContext: {}
securityContext: {}
# For OpenShift: omits runAsUser, runAsGroup and fsGroup.
platformAssignsUser: false

# For example, a shared directory for backups. A mount at /tmp replaces the chart's emptyDir.
extraVolumes: []
extraVolumeMounts: []

priorityClassName: ""
affinity: {}
topologySpreadConstraints: []   # replaces the chart's constraints for machines and zones
nodeSelector: {}
tolerations: []
podAnnotations: {}
podLabels: {}

# The time that a node has to wait for the other replicas to catch up, transfer its partition leadership and stop.
terminationGracePeriodSeconds: 120

# For a canary upgrade: pods with a lower ordinal keep their current version.
updatePartition: 0
