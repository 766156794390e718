# Three nodes, Prometheus and Grafana on one machine: docs/operating/running.md#in-a-container.
#
#   export FERRITE_PASSWORD=$(openssl rand -hex 16)
#   docker compose -f deploy/docker/compose.yaml up --wait
#   redis-cli -p 6379 -a "$FERRITE_PASSWORD" ping        # and 6479, 6579
name: ferrite

x-image: &image
  image: ${FERRITE_IMAGE:-ferrite:0.5.0}
  build: { context: ../.., dockerfile: deploy/docker/Dockerfile }
  read_only: true
  cap_drop: [ALL]
  security_opt: [no-new-privileges:true]

x-node: &node
  <<: *image
  restart: unless-stopped
  depends_on: { certs: { condition: service_completed_successfully } }
  # shutdown-delay-ms plus 30 s.
  stop_grace_period: 35s
  mem_limit: 1g
  healthcheck:
    test: [CMD, /usr/local/bin/node, /usr/local/lib/ferrite/health.cjs, /readyz]
    interval: 2s
    timeout: 20s
    start_period: 60s

x-settings: &settings
  FERRITE_SEEDS: node1:16379,node2:16379,node3:16379
  FERRITE_EXPECTED_MEMBERS: node1,node2,node3
  FERRITE_CLUSTER_TOKEN: compose
  FERRITE_PEER_BIND: 0.0.0.0
  FERRITE_PEER_TLS_CA_CERT_FILE: /certs/ca.pem
  FERRITE_REQUIREPASS: ${FERRITE_PASSWORD:?set it to a password for the default user}
  FERRITE_MAXMEMORY: 512mb
  # The quota for values that move to disk at maxmemory.
  # FERRITE_MAXDISK: 4gb

services:
  # Creates a CA and the node certificates once. On separate machines, give each node only its own folder.
  certs:
    <<: *image
    command: [certs, gen, node1, node2, node3, --days, "3650", --ca-days, "7300", --if-missing, --out, /data]
    network_mode: none
    volumes: [certs:/data]

  node1:
    <<: *node
    hostname: node1
    environment:
      <<: *settings
      FERRITE_NODE_NAME: node1
      FERRITE_PEER_TLS_CERT_FILE: /certs/node1/cert.pem
      FERRITE_PEER_TLS_KEY_FILE: /certs/node1/key.pem
    ports: ["127.0.0.1:6379:6379", "127.0.0.1:8080:8080"]
    volumes: [data1:/data, certs:/certs:ro]

  node2:
    <<: *node
    hostname: node2
    environment:
      <<: *settings
      FERRITE_NODE_NAME: node2
      FERRITE_PEER_TLS_CERT_FILE: /certs/node2/cert.pem
      FERRITE_PEER_TLS_KEY_FILE: /certs/node2/key.pem
    ports: ["127.0.0.1:6479:6379", "127.0.0.1:8180:8080"]
    volumes: [data2:/data, certs:/certs:ro]

  node3:
    <<: *node
    hostname: node3
    environment:
      <<: *settings
      FERRITE_NODE_NAME: node3
      FERRITE_PEER_TLS_CERT_FILE: /certs/node3/cert.pem
      FERRITE_PEER_TLS_KEY_FILE: /certs/node3/key.pem
    ports: ["127.0.0.1:6579:6379", "127.0.0.1:8280:8080"]
    volumes: [data3:/data, certs:/certs:ro]

  prometheus:
    image: ${PROMETHEUS_IMAGE:-docker.io/prom/prometheus:v3.5.0}
    restart: unless-stopped
    ports: ["127.0.0.1:9090:9090"]
    volumes:
      - ./prometheus.yaml:/etc/prometheus/prometheus.yml:ro
      - ../prometheus:/etc/prometheus/rules:ro
      - prometheus:/prometheus

  grafana:
    image: ${GRAFANA_IMAGE:-docker.io/grafana/grafana:12.1.0}
    restart: unless-stopped
    environment:
      GF_SECURITY_ADMIN_PASSWORD: ${FERRITE_PASSWORD}
      GF_ANALYTICS_REPORTING_ENABLED: "false"
    ports: ["127.0.0.1:3000:3000"]
    volumes:
      - ./grafana/datasources.yaml:/etc/grafana/provisioning/datasources/ferrite.yaml:ro
      - ./grafana/dashboards.yaml:/etc/grafana/provisioning/dashboards/ferrite.yaml:ro
      - ../grafana:/var/lib/grafana/dashboards:ro
      - grafana:/var/lib/grafana

volumes: { certs: , data1: , data2: , data3: , prometheus: , grafana: }
