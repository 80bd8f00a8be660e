# Our three brokers with properties files, Prometheus, Grafana and the dashboard, without the platform:
#
#   ./make-secrets && docker compose up --build
#
# Dashboard http://127.0.0.1:8080/?token=…   (the token is in secrets/dashboard-token)
# Grafana   http://127.0.0.1:3000            (admin, secrets/grafana-password)
# Prometheus http://127.0.0.1:9090
#
# Clients on this machine need the brokers' names: 127.0.0.1 broker-1 broker-2 broker-3 in /etc/hosts.
# Everything is published on loopback only.
x-broker: &broker
  image: streamsocial
  # Only broker-1 builds the image, because parallel builds of one name collide.
  pull_policy: never
  restart: unless-stopped
  # A clean shutdown hands over leaderships and closes the logs. It takes up to 8 s.
  stop_grace_period: 20s
  ulimits:
    nofile: 65536
  healthcheck:
    test: [CMD, health-check, '9404', /health/ready]
    interval: 2s
    timeout: 30s
    retries: 5
    start_period: 60s

services:
  broker-1:
    <<: *broker
    build:
      context: ../..
      dockerfile: deploy/Dockerfile
    hostname: broker-1
    ports: ['127.0.0.1:9092:9092']
    volumes:
      - ./broker-1.properties:/etc/streamsocial/server.properties:ro
      - broker-1:/var/lib/streamsocial

  broker-2:
    <<: *broker
    hostname: broker-2
    ports: ['127.0.0.1:9093:9093']
    volumes:
      - ./broker-2.properties:/etc/streamsocial/server.properties:ro
      - broker-2:/var/lib/streamsocial

  broker-3:
    <<: *broker
    hostname: broker-3
    ports: ['127.0.0.1:9094:9094']
    volumes:
      - ./broker-3.properties:/etc/streamsocial/server.properties:ro
      - broker-3:/var/lib/streamsocial

  dashboard:
    image: streamsocial
    pull_policy: never
    restart: unless-stopped
    # On any address but loopback, the dashboard needs a token.
    command:
      - streamsocial
      - dashboard
      - --bootstrap-servers
      - broker-1:9092,broker-2:9093,broker-3:9094
      - --metrics-url
      - 1=http://broker-1:9404/metrics
      - --metrics-url
      - 2=http://broker-2:9404/metrics
      - --metrics-url
      - 3=http://broker-3:9404/metrics
      - --dashboard-address
      - 0.0.0.0
      - --dashboard-port
      - '8080'
      - --token-file
      - /run/secrets/dashboard-token
      # The host name that Prometheus uses.
      - --host
      - dashboard
    secrets: [dashboard-token]
    ports: ['127.0.0.1:8080:8080']
    depends_on: &brokers-healthy
      broker-1: {condition: service_healthy}
      broker-2: {condition: service_healthy}
      broker-3: {condition: service_healthy}
    healthcheck:
      test: [CMD, health-check, '8080', /health/live]
      interval: 5s
      timeout: 30s
      retries: 5
      start_period: 10s

  prometheus:
    image: prom/prometheus:v2.53.4
    restart: unless-stopped
    command:
      - --config.file=/etc/prometheus/prometheus.yml
      - --storage.tsdb.path=/prometheus
      - --storage.tsdb.retention.time=15d
    volumes:
      - ./prometheus.yml:/etc/prometheus/prometheus.yml:ro
      - ../prometheus/alerts.yml:/etc/prometheus/alerts.yml:ro
      - prometheus:/prometheus
    secrets: [dashboard-token]
    ports: ['127.0.0.1:9090:9090']
    depends_on: *brokers-healthy
    healthcheck:
      test: [CMD, wget, -q, -O, /dev/null, 'http://127.0.0.1:9090/-/ready']
      interval: 5s
      timeout: 30s
      retries: 5
      start_period: 10s

  grafana:
    image: grafana/grafana:11.6.0
    restart: unless-stopped
    environment:
      PROMETHEUS_URL: http://prometheus:9090
      GF_SECURITY_ADMIN_PASSWORD__FILE: /run/secrets/grafana-password
      GF_ANALYTICS_REPORTING_ENABLED: 'false'
      GF_ANALYTICS_CHECK_FOR_UPDATES: 'false'
      GF_DASHBOARDS_DEFAULT_HOME_DASHBOARD_PATH: /etc/grafana/dashboards/kafka.json
    secrets: [grafana-password]
    volumes:
      - ../grafana/provisioning:/etc/grafana/provisioning:ro
      - ../grafana/dashboards:/etc/grafana/dashboards:ro
      - grafana:/var/lib/grafana
    ports: ['127.0.0.1:3000:3000']
    depends_on:
      prometheus: {condition: service_healthy}
    healthcheck:
      test: [CMD, wget, -q, -O, /dev/null, 'http://127.0.0.1:3000/api/health']
      interval: 5s
      timeout: 30s
      retries: 10
      start_period: 20s

secrets:
  dashboard-token:
    file: ./secrets/dashboard-token
  grafana-password:
    file: ./secrets/grafana-password

volumes:
  broker-1:
  broker-2:
  broker-3:
  prometheus:
  grafana:
