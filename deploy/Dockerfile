# A small image with the programs. It runs a broker without root, with settings from KAFKA_* variables:
#
#   docker build -f deploy/Dockerfile -t streamsocial .
#   docker run -p 127.0.0.1:9092:9092 -e KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://localhost:9092 streamsocial
#
# It uses nothing of BuildKit, because Debian's Docker builds without it.

# The version used in the tests. 6.2.3 is the oldest that can build it.
ARG SWIFT=6.3
ARG TOOLCHAIN=docker.io/library/swift:${SWIFT}-bookworm
ARG DEBIAN=docker.io/library/debian:bookworm-slim

FROM ${TOOLCHAIN} AS packages
WORKDIR /source
# The order lets a change of the docs reuse the build, and a change of the sources reuse the libraries.
COPY scripts/setup scripts/
RUN scripts/setup && apt-get update && apt-get install -y --no-install-recommends patchelf
COPY Package.swift ./
COPY Sources Sources
COPY scripts/build scripts/commit scripts/
# For `--version`. The context has no .git, so a checkout passes --build-arg STREAMSOCIAL_COMMIT=$(scripts/commit).
ARG STREAMSOCIAL_COMMIT
RUN scripts/build --shipped
COPY . .
RUN scripts/package --programs .build/shipped/release --output /packages

FROM ${DEBIAN}
COPY --from=packages /packages/*.deb /tmp/
# Kubernetes can only verify that a user is not root by its number. Existing volumes belong to this one.
RUN groupadd --system --gid 999 streamsocial \
    && useradd --system --uid 999 --gid 999 --home-dir /var/lib/streamsocial --no-create-home --shell /usr/sbin/nologin streamsocial \
    && apt-get update && apt-get install -y --no-install-recommends /tmp/*.deb ca-certificates netcat-openbsd tini \
    && rm -rf /tmp/*.deb /var/lib/apt/lists/*
COPY deploy/health-check deploy/start-broker /usr/local/bin/
COPY deploy/stand-ins /usr/local/lib/stand-ins
# What Testcontainers, workflows and Compose files expect of Kafka's images. A new volume gets its folder's mode,
# so the container may run as any user.
RUN chmod 755 /usr/local/bin/* /usr/local/lib/stand-ins/* \
    && install -d -m 1777 -o streamsocial -g streamsocial /var/lib/streamsocial /var/lib/kafka/data /opt/kafka \
    && install -d /opt/kafka/bin /etc/kafka/docker /etc/confluent/docker \
    && ln -s /usr/local/bin/start-broker /etc/kafka/docker/run \
    && ln -s /usr/local/lib/stand-ins/kafka-tool /opt/kafka/bin/kafka-broker-api-versions.sh \
    && ln -s /usr/local/lib/stand-ins/kafka-tool /opt/kafka/bin/kafka-topics.sh \
    && ln -s /usr/local/lib/stand-ins/launch /etc/confluent/docker/launch \
    && ln -s /usr/local/lib/stand-ins/launch /etc/confluent/docker/run \
    && install -m 755 /dev/null /etc/confluent/docker/bash-config \
    && install -m 755 /dev/null /etc/confluent/docker/configure
USER 999:999
# Commands keep their data in ./.streamsocial, so it lands in the volume.
WORKDIR /var/lib/streamsocial
VOLUME /var/lib/streamsocial
# Clients, controllers, metrics and health, dashboard, gateway.
EXPOSE 9092 9102 9404 8080 8081
# This checks that the broker serves clients, not only that it runs.
HEALTHCHECK --interval=5s --timeout=30s --start-period=60s --retries=3 CMD ["health-check", "9404", "/health/ready"]
STOPSIGNAL SIGTERM
# Process 1 ignores signals that it has no handler for, and must collect orphans. So tini takes that place.
ENTRYPOINT ["tini", "--"]
CMD ["start-broker"]
