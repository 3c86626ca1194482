# Node n1 for haproxy.cfg and nginx.conf. On n2 and n3, change node-id and advertise. See docs/operate/proxies.md.
node-id: n1
advertise:
  grpc: n1.example.com
  kafka: n1.example.com                # for clients in the nodes' network
  kafka-external: mq.example.com:9501  # this node's port on the proxy

data: /var/lib/goqueue
bind: 0.0.0.0
peers: n1=n1.example.com:7000,n2=n2.example.com:7000,n3=n3.example.com:7000
kafka-port: 9092
kafka-external-port: 9094
sqs-port: 9324

proxy:
  trusted: 192.0.2.10  # the addresses from which the proxies connect
  protocol: kafka-external
http.allowed-hosts: mq.example.com

auth.enabled: true
# Create each secret with `openssl rand -base64 32`, and copy it to all nodes.
peer-auth.secret-file: /etc/goqueue/cluster.secret
sqs.secret-file: /etc/goqueue/sqs.secret
