# Three nodes on one machine, with Prometheus, and load on request:
#   docker compose -f deploy/compose.yaml up -d --build
#   docker compose -f deploy/compose.yaml --profile load up load
# Only this machine reaches the published ports. They serve REST and SQS. For gRPC clients, also publish port 9000 of any node.
name: goqueue

x-node: &node
  image: ${GOQUEUE_IMAGE:-goqueue}
  restart: unless-stopped
  stop_grace_period: 40s
  mem_limit: ${GOQUEUE_MEMORY:-1g}

x-settings: &settings
  GOQUEUE_PEERS: n1=n1:7000,n2=n2:7000,n3=n3:7000
  GOQUEUE_SHUTDOWN_TIMEOUT: 30s
  GOQUEUE_SQS_PORT: 9324
  # Without authentication, a node rejects host names that it does not know. Add any other name under which clients reach the nodes.
  GOQUEUE_HTTP_ALLOWED_HOSTS: n1,n2,n3,host.docker.internal

# No node waits for another to be healthy: none is before all are there.
services:
  n1:
    <<: *node
    build: { context: .., dockerfile: deploy/Dockerfile } # only here, because parallel builds of one tag can fail
    environment: { <<: *settings, GOQUEUE_NODE_ID: n1 }
    ports: ["127.0.0.1:8080:8080", "127.0.0.1:9324:9324"]
    volumes: ["n1:/var/lib/goqueue"]
  n2:
    <<: *node
    pull_policy: never # n1 builds or pulls the image
    environment: { <<: *settings, GOQUEUE_NODE_ID: n2 }
    ports: ["127.0.0.1:8081:8080", "127.0.0.1:9325:9324"]
    volumes: ["n2:/var/lib/goqueue"]
  n3:
    <<: *node
    pull_policy: never # n1 builds or pulls the image
    environment: { <<: *settings, GOQUEUE_NODE_ID: n3 }
    ports: ["127.0.0.1:8082:8080", "127.0.0.1:9326:9324"]
    volumes: ["n3:/var/lib/goqueue"]

  prometheus:
    image: ${PROMETHEUS_IMAGE:-prom/prometheus}
    ports: ["127.0.0.1:9091:9090"]
    volumes:
      - ./prometheus/compose.yaml:/etc/prometheus/prometheus.yml:ro
      - ./prometheus/goqueue.rules.yaml:/etc/prometheus/goqueue.rules.yaml:ro
      - prometheus:/prometheus

  load:
    image: ${GOQUEUE_IMAGE:-goqueue}
    profiles: [load]
    entrypoint: ["/opt/goqueue/goqueue"]
    command: ["bench", "latency", "--server", "n1:9000,n2:9000,n3:9000", "--rate", "1000", "--duration", "60s"]

volumes: { n1: {}, n2: {}, n3: {}, prometheus: {} }
