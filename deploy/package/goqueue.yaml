# Configuration of goqueue-server. `goqueue-server --help` lists all options. An invalid option prevents startup, and the error names it.
data: /var/lib/goqueue

# The node listens on loopback by default. To accept remote clients, also enable authentication:
# bind: 0.0.0.0
# auth.enabled: true

# http-port: 8080
# grpc-port: 9000
# metrics-port: 9090

# In a cluster, give each node a unique node-id and the same peers list.
# node-id: n1
# peers: n1=host1:7000,n2=host2:7000,n3=host3:7000
# With authentication, the nodes also need the same cluster secret (openssl rand -base64 32), or peer-tls.
# peer-auth.secret-file: /etc/goqueue/cluster.secret
