# Three brokers, the social platform and the dashboard:
#
#   docker compose up                         the first time, this builds the image
#   docker compose --profile monitoring up    also Prometheus and Grafana
#   docker compose --profile grow up          also a fourth broker
#   docker compose --profile failover up      also three platforms on PostgreSQL behind HAProxy, at :8082 and :8083
#   BUCKET=true docker compose --profile bucket up    also a SeaweedFS, for the backup and for old records
#
# Social platform  http://127.0.0.1:8081     Prometheus  http://127.0.0.1:9090
# Dashboard        http://127.0.0.1:8080     Grafana     http://127.0.0.1:3000
# Kafka clients    127.0.0.1:9092,127.0.0.1:9093,127.0.0.1:9094
#
# The platform and the dashboard need a token. Print one, and open the page once with /?token=TOKEN:
#
#   docker compose exec platform streamsocial-platform token --user 7
#   docker compose exec dashboard cat /var/lib/kafka/data/dashboard-token
#
# The brokers authenticate nobody, so keep their ports on 127.0.0.1. If a port is taken, set its variable:
# GATEWAY_PORT=8181 docker compose up. deploy/README.md says more.

x-program: &program
  image: streamsocial
  # Only broker-1 builds the image, because parallel builds of one name collide.
  pull_policy: never
  restart: unless-stopped
  # A clean shutdown hands over leaderships and closes the logs.
  stop_grace_period: 30s

x-health: &health
  interval: 2s
  # It includes the time that the engine needs to start the check, which is seconds on a busy machine.
  timeout: 30s
  retries: 5
  start_period: 60s

x-broker: &broker
  <<: *program
  # Only BUCKET=false gives a bucket up. If the variable is forgotten, `status` reports that the backup has stopped.
  command:
    - bash
    - -c
    - >-
      test -n "${BUCKET:-}" || unset KAFKA_REMOTE_LOG_STORAGE_SYSTEM_ENABLE KAFKA_STREAMSOCIAL_REMOTE_URL;
      exec start-broker
  healthcheck:
    <<: *health
    test: [CMD, health-check, '9404', /health/ready]

x-cluster: &cluster
  # For commands in the containers: docker compose exec platform streamsocial status
  STREAMSOCIAL_CLUSTER: broker-1:19092,broker-2:19092,broker-3:19092

x-common-settings: &common-settings
  <<: *cluster
  CLUSTER_ID: zs_OPuowQV646xy5vBa1wg
  KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
  # Containers use INTERNAL, and clients on this machine use HOST. Each gets addresses that it can reach.
  KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: INTERNAL:PLAINTEXT,HOST:PLAINTEXT,CONTROLLER:PLAINTEXT
  KAFKA_INTER_BROKER_LISTENER_NAME: INTERNAL
  # A record is acknowledged when at least two of its three copies exist. So the loss of one broker does no harm.
  KAFKA_DEFAULT_REPLICATION_FACTOR: '3'
  KAFKA_MIN_INSYNC_REPLICAS: '2'
  KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: '3'
  # All copies share this machine, so a record is synced to disk before it is acknowledged.
  # FLUSH_MESSAGES=9223372036854775807 turns that off, as in Apache Kafka. Then a power cut can lose the newest records.
  KAFKA_LOG_FLUSH_INTERVAL_MESSAGES: ${FLUSH_MESSAGES:-1}
  KAFKA_REMOTE_LOG_STORAGE_SYSTEM_ENABLE: ${BUCKET:-false}
  KAFKA_STREAMSOCIAL_REMOTE_URL: http://bucket:8333/streamsocial
  KAFKA_STREAMSOCIAL_REMOTE_KEYS_LOCATION: /keys/keys

x-settings: &settings
  <<: *common-settings
  KAFKA_PROCESS_ROLES: broker,controller
  KAFKA_CONTROLLER_QUORUM_VOTERS: 1@broker-1:9102,2@broker-2:9102,3@broker-3:9102
  KAFKA_LISTENERS: INTERNAL://0.0.0.0:19092,HOST://0.0.0.0:9092,CONTROLLER://0.0.0.0:9102

x-failover: &failover
  <<: *program
  image: streamsocial-failover
  profiles: [failover]

x-databases: &databases
  MACHINES: database-1,database-2,database-3
  PASSWORD: ${DATABASE_PASSWORD:-social}
  ADMIN_PASSWORD: ${DATABASE_ADMIN_PASSWORD:-admin}

x-database: &database
  <<: *failover
  command: [bash, -c, 'start-etcd & exec start-database']
  healthcheck:
    <<: *health
    test: [CMD, curl, -sf, 'http://127.0.0.1:8008/health']

x-shared-platform: &shared-platform
  <<: *program
  profiles: [failover]
  command: >-
    streamsocial platform --address 0.0.0.0 --token-key /var/lib/kafka/data/token-key
    --host localhost --host 127.0.0.1
    --host platform-1 --host platform-2 --host platform-3
  environment:
    <<: *cluster
    STREAMSOCIAL_DATABASE: postgresql://social@database-1,database-2,database-3/social
    PGPASSWORD: ${DATABASE_PASSWORD:-social}
  volumes: ['token-key:/var/lib/kafka/data']
  depends_on:
    broker-1: {condition: service_healthy}
    database-1: {condition: service_healthy}
  healthcheck:
    <<: *health
    test: [CMD, health-check, '8081', /health/readable]

services:
  broker-1:
    <<: *broker
    build:
      context: .
      dockerfile: deploy/Dockerfile
      args:
        STREAMSOCIAL_COMMIT: ${STREAMSOCIAL_COMMIT:-}
    environment:
      <<: *settings
      KAFKA_NODE_ID: '1'
      KAFKA_ADVERTISED_LISTENERS: INTERNAL://broker-1:19092,HOST://127.0.0.1:${BROKER_1_PORT:-9092}
    ports: ['127.0.0.1:${BROKER_1_PORT:-9092}:9092']
    volumes: ['broker-1:/var/lib/streamsocial', 'bucket-keys:/keys:ro']

  broker-2:
    <<: *broker
    environment:
      <<: *settings
      KAFKA_NODE_ID: '2'
      KAFKA_ADVERTISED_LISTENERS: INTERNAL://broker-2:19092,HOST://127.0.0.1:${BROKER_2_PORT:-9093}
    ports: ['127.0.0.1:${BROKER_2_PORT:-9093}:9092']
    volumes: ['broker-2:/var/lib/streamsocial', 'bucket-keys:/keys:ro']

  broker-3:
    <<: *broker
    environment:
      <<: *settings
      KAFKA_NODE_ID: '3'
      KAFKA_ADVERTISED_LISTENERS: INTERNAL://broker-3:19092,HOST://127.0.0.1:${BROKER_3_PORT:-9094}
    ports: ['127.0.0.1:${BROKER_3_PORT:-9094}:9092']
    volumes: ['broker-3:/var/lib/streamsocial', 'bucket-keys:/keys:ro']

  # Only a broker. It joins the running cluster, which then moves a share of the replicas to it.
  broker-4:
    <<: *broker
    profiles: [grow]
    # After `nodes remove` it ends, and must not be started again.
    restart: on-failure
    environment:
      <<: *common-settings
      KAFKA_NODE_ID: '4'
      KAFKA_PROCESS_ROLES: broker
      KAFKA_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS: broker-1:9102,broker-2:9102,broker-3:9102
      KAFKA_LISTENERS: INTERNAL://0.0.0.0:19092,HOST://0.0.0.0:9092
      KAFKA_ADVERTISED_LISTENERS: INTERNAL://broker-4:19092,HOST://127.0.0.1:${BROKER_4_PORT:-9095}
    ports: ['127.0.0.1:${BROKER_4_PORT:-9095}:9092']
    volumes: ['broker-4:/var/lib/streamsocial', 'bucket-keys:/keys:ro']

  platform:
    <<: *program
    # Prometheus needs a moderator's token for /metrics.
    command:
      - bash
      - -ec
      - >-
        streamsocial-platform token --user prometheus --moderator --days 3650 >/var/lib/kafka/data/metrics-token;
        exec streamsocial platform --address 0.0.0.0 --host platform --host localhost --host 127.0.0.1
    environment: *cluster
    ports: ['127.0.0.1:${GATEWAY_PORT:-8081}:8081']
    volumes: ['platform:/var/lib/streamsocial', 'tokens:/var/lib/kafka/data']
    depends_on: &brokers-healthy
      broker-1: {condition: service_healthy}
      broker-2: {condition: service_healthy}
      broker-3: {condition: service_healthy}
    healthcheck:
      <<: *health
      test: [CMD, health-check, '8081', /health/ready]

  dashboard:
    <<: *program
    # Prometheus runs as another user, so it could not read a token that the dashboard has created.
    command:
      - bash
      - -ec
      - >-
        token=/var/lib/kafka/data/dashboard-token;
        test -s $$token || od -An -N24 -tx1 /dev/urandom | tr -d ' \n' >$$token;
        exec streamsocial dashboard --dashboard-address 0.0.0.0 --token-file $$token
        --host dashboard --host localhost --host 127.0.0.1
        --gateway http://platform:8081
        --metrics-url 1=http://broker-1:9404/metrics
        --metrics-url 2=http://broker-2:9404/metrics
        --metrics-url 3=http://broker-3:9404/metrics
        --metrics-url 4=http://broker-4:9404/metrics
    environment: *cluster
    ports: ['127.0.0.1:${DASHBOARD_PORT:-8080}:8080']
    volumes: ['tokens:/var/lib/kafka/data']
    depends_on: *brokers-healthy
    healthcheck:
      <<: *health
      test: [CMD, health-check, '8080', /health/live]

  prometheus:
    image: docker.io/prom/prometheus:v2.53.4
    profiles: [monitoring]
    restart: unless-stopped
    ports: ['127.0.0.1:${PROMETHEUS_PORT:-9090}:9090']
    volumes:
      - ./deploy/compose/prometheus.platform.yml:/etc/prometheus/prometheus.yml:ro
      - ./deploy/prometheus/alerts.yml:/etc/prometheus/alerts.yml:ro
      - prometheus:/prometheus
      - tokens:/tokens:ro
    depends_on:
      platform: {condition: service_healthy}
      dashboard: {condition: service_healthy}
    healthcheck:
      <<: *health
      test: [CMD, wget, -q, -O, /dev/null, 'http://127.0.0.1:9090/-/ready']

  grafana:
    image: docker.io/grafana/grafana:11.6.0
    profiles: [monitoring]
    restart: unless-stopped
    environment:
      PROMETHEUS_URL: http://prometheus:9090
      # Visitors can look without a login, and nobody can log in with the default password.
      GF_AUTH_ANONYMOUS_ENABLED: 'true'
      GF_AUTH_ANONYMOUS_ORG_ROLE: Viewer
      GF_AUTH_DISABLE_LOGIN_FORM: 'true'
      GF_AUTH_BASIC_ENABLED: 'false'
      GF_ANALYTICS_REPORTING_ENABLED: 'false'
      GF_ANALYTICS_CHECK_FOR_UPDATES: 'false'
      GF_DASHBOARDS_DEFAULT_HOME_DASHBOARD_PATH: /etc/grafana/dashboards/kafka.json
    ports: ['127.0.0.1:${GRAFANA_PORT:-3000}:3000']
    volumes:
      - ./deploy/grafana/provisioning:/etc/grafana/provisioning:ro
      - ./deploy/grafana/dashboards:/etc/grafana/dashboards:ro
      - grafana:/var/lib/grafana
    depends_on:
      prometheus: {condition: service_healthy}
    healthcheck:
      <<: *health
      test: [CMD, wget, -q, -O, /dev/null, 'http://127.0.0.1:3000/api/health']

  bucket:
    image: docker.io/chrislusf/seaweedfs:4.18
    profiles: [bucket]
    restart: unless-stopped
    entrypoint: [sh, /start-bucket]
    command: []
    volumes: ['./deploy/compose/start-bucket:/start-bucket:ro', 'bucket:/data', 'bucket-keys:/keys']
    healthcheck:
      <<: *health
      test: [CMD, test, -e, /data/has-bucket]

  database-1:
    <<: *database
    build: deploy/failover
    environment: {<<: *databases, NAME: database-1}
    volumes: ['database-1:/var/lib/postgresql']

  database-2:
    <<: *database
    environment: {<<: *databases, NAME: database-2}
    volumes: ['database-2:/var/lib/postgresql']

  database-3:
    <<: *database
    environment: {<<: *databases, NAME: database-3}
    volumes: ['database-3:/var/lib/postgresql']

  platform-1:
    <<: *shared-platform
    hostname: platform-1

  platform-2:
    <<: *shared-platform
    hostname: platform-2

  platform-3:
    <<: *shared-platform
    hostname: platform-3

  haproxy:
    <<: *failover
    command: [/usr/sbin/haproxy, -f, /usr/local/share/failover/haproxy.cfg]
    environment:
      {LISTEN: '0.0.0.0:8082', SITE: localhost, GATEWAY_1: 'platform-1:8081', GATEWAY_2: 'platform-2:8081', GATEWAY_3: 'platform-3:8081'}
    ports: ['127.0.0.1:${FAILOVER_PORT:-8082}:8082']
    healthcheck:
      <<: *health
      test: [CMD, curl, -sf, 'http://127.0.0.1:8082/health/live']

  failover-dashboard:
    <<: *program
    profiles: [failover]
    command: >-
      streamsocial dashboard --dashboard-address 0.0.0.0 --host localhost --host 127.0.0.1
      --gateway http://platform-1:8081 --gateway http://platform-2:8081 --gateway http://platform-3:8081
    environment: *cluster
    ports: ['127.0.0.1:${FAILOVER_DASHBOARD_PORT:-8083}:8080']
    volumes: ['failover-dashboard:/var/lib/streamsocial']
    depends_on: *brokers-healthy
    healthcheck:
      <<: *health
      test: [CMD, health-check, '8080', /health/live]

volumes:
  bucket:
  bucket-keys:
  database-1:
  database-2:
  database-3:
  failover-dashboard:
  token-key:
  tokens:
  broker-1:
  broker-2:
  broker-3:
  broker-4:
  platform:
  prometheus:
  grafana:
