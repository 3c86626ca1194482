# A production release in three zones with TLS, authentication, continuous backup and metrics.
# docs/operate/kubernetes.md has the commands that create the Secrets.
replicas: 3
zones:
  minimum: 3
  nodeLookup: true # not needed on Kubernetes 1.35 or later

storage:
  size: 100Gi
  storageClass: null # use SSDs with volumeBindingMode: WaitForFirstConsumer
resources:
  memory: 4Gi
  cpu: "2"

tls:
  secretName: goqueue-tls
adminKey:
  secretName: goqueue-admin
peerTls:
  secretName: goqueue-peer-tls

# Each cluster needs its own prefix.
tiering:
  url: s3://example-backups/goqueue
  region: eu-central-1
  credentialsSecretName: goqueue-s3

config:
  kafka-port: 9092
  auth:
    enabled: true
  metrics-tls:
    certificate: shared # Prometheus sends an API key
  backup:
    interval: 1m
    topics: all
    retention: 1m:1h,1h:2d,1d:7d

# These resources need the Prometheus operator.
metrics:
  serviceMonitor: true
  keySecretName: goqueue-metrics
  rules: true
  dashboards: true
