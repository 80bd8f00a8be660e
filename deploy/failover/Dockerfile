# PostgreSQL, Patroni, etcd and HAProxy from Debian, for the profile `failover` of compose.yaml.
ARG DEBIAN=docker.io/library/debian:bookworm-slim

FROM ${DEBIAN}
RUN apt-get update && apt-get install -y --no-install-recommends postgresql patroni python3-etcd etcd-server haproxy curl tini \
    && rm -rf /var/lib/apt/lists/* /var/lib/postgresql/*
COPY . /usr/local/share/failover
ENV PATH=/usr/local/share/failover:$PATH
USER postgres
WORKDIR /var/lib/postgresql
ENTRYPOINT ["tini", "--"]
