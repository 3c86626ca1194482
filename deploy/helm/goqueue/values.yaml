# Values of the chart; docs/deployment.md says how to install, upgrade, grow and shrink with it.

# Nodes. Three keep every acknowledged message through the loss of one; 1 is for trying. Two are refused: neither could be spared.
replicas: 3

image:
  repository: goqueue
  tag: ""         # empty: the chart's appVersion
  digest: ""      # sha256:..., which wins over the tag
  pullPolicy: IfNotPresent
  pullSecrets: []

storage:
  size: 20Gi
  storageClass: null   # null: the cluster's default; "": no class, for volumes made by hand

# Request and limit are the same memory, so that the node is never killed for memory that others lent it. No limit on processors: throttling looks like a dead node.
resources:
  memory: 2Gi
  cpu: "1"

# Options of goqueue-server, as in its configuration file (docs/configuration.md). A wrong key or value stops the start and names itself.
config: {}

# Variables for ${NAME} in config, for what belongs into a secret.
env: []

# Certificates for what nodes say to each other: a secret with tls.crt, tls.key and ca.crt. See docs/cluster.md.
peerTls:
  secretName: ""

# The cluster secret, with which nodes authenticate each other: a Secret with the key cluster-secret.
# If this is empty, authentication is on and peerTls is not set, the chart generates the Secret.
# Set it if you deploy with `helm template` or Argo CD, which cannot keep a generated value.
peerAuth:
  secretName: ""

# TLS for clients: a secret with tls.crt, tls.key and ca.crt. The certificate is for NAME.NAMESPACE.svc and *.NAME-nodes.NAMESPACE.svc, where NAME is that of the services. Metrics stay without TLS, behind the NetworkPolicy.
tls:
  secretName: ""
  # With config.tls.client-certificates=required: a Secret with the client certificate (tls.crt, tls.key) of the preStop hook and the
  # ServiceMonitor. If this is empty they present the server's certificate, which must then be valid for client authentication.
  clientSecretName: ""

# The DNS suffix of the Kubernetes cluster. The nodes accept the Services' names with this suffix in the Host header.
clusterDomain: cluster.local

# Access for Kafka and gRPC clients outside Kubernetes: one LoadBalancer Service per pod. Needs config.auth.enabled=true.
external:
  domain: ""         # each pod advertises POD.DOMAIN; empty: no external access
  annotations: {}    # for every LoadBalancer Service
  sourceRanges: []   # CIDR blocks that may connect; empty: all

# Who may reach the nodes from inside the cluster: selectors of a NetworkPolicy. Empty: pods of the same namespace.
access:
  networkPolicy: true
  from: []

metrics:
  serviceMonitor: false   # needs the Prometheus operator
  # With authentication: a Secret whose entry "key" is an API key that may describe the cluster. If this is empty and serviceMonitor is
  # true, the chart sets auth.open-metrics, and every pod that can reach the metrics port can read the metrics.
  keySecretName: ""
  rules: false            # likewise: alerts as a PrometheusRule
  dashboards: false       # config maps with the label that Grafana's sidecar looks for
  labels: {}              # for all three, to match what the operator selects

# A rack is where copies must not meet. The zone of a node does not reach its pods in every version of Kubernetes: name it here when one release runs per zone.
rack: ""

nodeSelector: {}
tolerations: []
podAnnotations: {}
podLabels: {}

# Seconds in which a node waits until the others can do without it, hands its work over and stops.
terminationGracePeriodSeconds: 120

# Pods with a lower number keep their version: a canary.
updatePartition: 0
