# What all three machines have in common. start-database adds names and passwords.
scope: streamsocial

restapi:
  listen: 0.0.0.0:8008

postgresql:
  listen: 0.0.0.0:5432
  parameters:
    unix_socket_directories: ''
  basebackup: {checkpoint: fast}
  pg_hba:
    - host all all all scram-sha-256
    - host replication replicator all scram-sha-256

bootstrap:
  initdb: [{encoding: UTF8}, {locale: C}, data-checksums]
  post_init: create-database
  dcs:
    # A standby is promoted about 20 s after the primary has gone silent. Patroni allows no less.
    ttl: 20
    loop_wait: 2
    retry_timeout: 8
    # Consumers repeat lost commits from the log. So replication need not be synchronous, and any standby is good enough.
    maximum_lag_on_failover: 1073741824
    postgresql:
      use_pg_rewind: true
      parameters:
        # Each machine of the platform needs about 30.
        max_connections: 200
        # Raise this to a quarter of the memory.
        shared_buffers: 512MB
        max_wal_size: 4GB
        max_slot_wal_keep_size: 16GB
