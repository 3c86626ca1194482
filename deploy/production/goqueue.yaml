# Node n1 of a production cluster with TLS, authentication, continuous backup and metrics. See docs/operate/checklist.md.
# On n2 and n3, change node-id, rack and advertise.
node-id: n1
rack: zone-1
advertise:
  http: n1.example.com
  grpc: n1.example.com
  kafka: n1.example.com

data: /var/lib/goqueue
bind: 0.0.0.0
peers: n1=n1.example.com:7000,n2=n2.example.com:7000,n3=n3.example.com:7000
kafka-port: 9092
log-format: json
# The systemd unit waits 30 seconds.
shutdown-timeout: 25s

# These are the file names of `goqueue cert create`. The node reloads changed files.
tls:
  certificate: /etc/goqueue/tls/server.pem
  key: /etc/goqueue/tls/server.key
peer-tls:
  certificate: /etc/goqueue/tls/node.pem
  key: /etc/goqueue/tls/node.key
  ca: /etc/goqueue/tls/nodes-ca.pem

# The node writes its bootstrap key to admin.key and its audit log to audit.jsonl, both in the data directory.
auth:
  enabled: true

# Prometheus connects with TLS, and needs an API key that may describe the cluster.
metrics-port: 9090

# Each cluster needs its own prefix.
tiering:
  url: s3://example-backups/goqueue
  region: eu-central-1
  credentials-file: /etc/goqueue/s3-credentials
backup:
  interval: 1m
  topics: all
  retention: 1m:1h,1h:2d,1d:7d
