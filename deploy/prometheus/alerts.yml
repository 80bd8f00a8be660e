# Alert rules for a Kafka cluster of three brokers or more (replication factor 3, min.insync.replicas 2).
#
# severity=page: users are affected, or certainly will be. Wake somebody.
# severity=warn: a possible cause. Look at it during the day, or together with a page.
#
# When one of three brokers is lost, every partition has only its minimum of in-sync replicas. Writes continue, but the
# next loss stops them, so this state always fires an alert. Series without a `topic` label count all topics together;
# select them with {topic=""}. A broker that is not scraped has no series. The rules never treat this as zero.
groups:
  - name: cluster
    rules:
      # The targets in prometheus.yml, without the nodes that were removed from the cluster.
      - record: kafka:node_up
        expr: >-
          up{job="kafka"} unless on(node)
          label_replace(streamsocial_node_removed{job="kafka"}, "node", "$1", "id", "(.*)")
      # The targets without those that are only controllers, or the registered brokers if they are more.
      - record: kafka:brokers_expected
        expr: >-
          max(
            count(kafka:node_up unless on(instance) (kafka_server_raftmetrics_number_of_voters{job="kafka"}
              unless on(instance) kafka_server_kafkaserver_brokerstate{job="kafka"}))
            or
            count by(job) (kafka_controller_kafkacontroller_brokerregistrationstate{job="kafka"}
              and on(instance) kafka_controller_kafkacontroller_activecontrollercount{job="kafka"} == 1))
      # The voters that answer, minus a majority of all voters. So every voter must be a target.
      - record: kafka:voters_to_spare
        expr: >-
          (sum(kafka:node_up unless on(instance) kafka_server_raftmetrics_current_state{job="kafka",state="observer"})
          or 0 * count(kafka:node_up))
          - floor((max(kafka_server_raftmetrics_number_of_voters{job="kafka"}) or count(kafka:node_up)) / 2) - 1
      # Only the active controller's value is correct. A controller that is cut off reports old values.
      - record: kafka:brokers_active
        expr: >-
          max(kafka_controller_kafkacontroller_activebrokercount{job="kafka"}
          and on(instance) kafka_controller_kafkacontroller_activecontrollercount{job="kafka"} == 1)
      # Partitions that have lost a replica and now have only their minimum of in-sync replicas: the next loss stops
      # acks=all writes. Partitions that never had more than their minimum (one copy, or all copies required) are not
      # counted. On a partition's leader, both series are 0 or 1. If partitions have no series of their own, the rule
      # uses the brokers' totals, which include those partitions.
      - record: kafka:partitions_without_reserve
        expr: >-
          sum(kafka_cluster_partition_atminisr{job="kafka"} * kafka_cluster_partition_underreplicated{job="kafka"})
          or sum(kafka_server_replicamanager_atminisrpartitioncount{job="kafka"})
      # How many more brokers the cluster can lose: the minimum for the quorum (majority of voters) and for the data.
      # 1: all is well, 0: the next loss stops writes, -1: writes are stopped. Every partition at its minimum counts,
      # also one that never had a replica to spare.
      - record: kafka:failures_tolerated
        expr: >-
          clamp_min(min(
            label_replace(kafka:voters_to_spare, "of", "quorum", "", "")
            or
            label_replace(
              1
              - clamp_max(
                sum(kafka_server_replicamanager_atminisrpartitioncount{job="kafka"})
                or sum(kafka_cluster_partition_atminisr{job="kafka"}), 1)
              - 2 * clamp_max(
                sum(kafka_server_replicamanager_underminisrpartitioncount{job="kafka"})
                + max(kafka_controller_kafkacontroller_offlinepartitionscount{job="kafka"}), 1),
              "of", "data", "", "")
          ), -1)

  - name: symptoms
    rules:
      - alert: QuorumLost
        expr: kafka:voters_to_spare < 0
        for: 10s
        labels: {severity: page}
        annotations:
          summary: 'Less than a majority of the voters answer'
          description: >-
            Without a majority of controllers no leader can be elected, and writes with acks=all stop. Find the missing
            brokers with streamsocial status, and start each with streamsocial start ID. The end of its broker.log says
            why it stopped.

      - alert: MetricsMissing
        expr: absent(up{job="kafka"})
        for: 1m
        labels: {severity: page}
        annotations:
          summary: 'Prometheus scrapes no broker, so the state of the cluster is unknown'
          description: >-
            There is no target with job="kafka", so no other alert can fire. Check scrape_configs in prometheus.yml, and
            the page /targets of Prometheus.

      - alert: OfflinePartitions
        expr: max(kafka_controller_kafkacontroller_offlinepartitionscount{job="kafka"}) > 0
        for: 10s
        labels: {severity: page}
        annotations:
          summary: '{{ $value }} partition(s) have no leader: no reads and no writes'
          description: >-
            All in-sync replicas of these partitions are on brokers that are down. streamsocial status lists the
            partitions. Start the brokers that were last in sync. Allow an unclean election only if their disks are
            lost, because it loses acknowledged records.

      - alert: UnderMinISR
        expr: sum(kafka_server_replicamanager_underminisrpartitioncount{job="kafka"}) > 0
        for: 10s
        labels: {severity: page}
        annotations:
          summary: '{{ $value }} partition(s) reject writes: too few replicas are in sync'
          description: >-
            Producers with acks=all get NOT_ENOUGH_REPLICAS. Reads continue. Start the missing brokers (streamsocial
            status, streamsocial start ID). Do not lower min.insync.replicas: acknowledged records may then exist on
            only one disk.

      - alert: ActiveControllers
        expr: sum(kafka_controller_kafkacontroller_activecontrollercount{job="kafka"}) != 1
        for: 10s
        labels: {severity: page}
        annotations:
          summary: 'There are {{ $value }} active controllers instead of one'
          description: >-
            Without an active controller, no new leaders are elected and no topics are created, but existing leaders
            continue to work. With several, two clusters are mixed or one controller is cut off. Compare current_leader
            and current_epoch of the nodes, check the network between the controllers' ports, and restart the node that
            differs.

      - alert: UncleanLeaderElection
        expr: sum(increase(kafka_controller_controllerstats_uncleanleaderelections_total{job="kafka"}[5m])) > 0
        labels: {severity: page}
        annotations:
          summary: 'A replica that was not in sync became leader: acknowledged records may be lost'
          description: >-
            Find the partition and the time in the controllers' log. Compare what producers wrote with what can be read
            now, and tell the topic's owners. Set unclean.leader.election.enable=false if you cannot accept the loss of
            records.

      - alert: ProduceErrors
        expr: >-
          sum(rate(kafka_server_brokertopicmetrics_failedproducerequests_total{job="kafka",topic=""}[1m]))
          / sum(rate(kafka_server_brokertopicmetrics_totalproducerequests_total{job="kafka",topic=""}[1m])) > 0.01
        for: 3m
        labels: {severity: page}
        annotations:
          summary: '{{ $value | humanizePercentage }} of produce requests fail'
          description: >-
            Look at the errors by code. NOT_ENOUGH_REPLICAS: brokers are missing. NOT_LEADER_OR_FOLLOWER: clients do not
            find new leaders. REQUEST_TIMED_OUT: followers are slow.

      - alert: ProduceVerySlow
        expr: max(kafka_network_requestmetrics_totaltimems{job="kafka",request="Produce",quantile="0.99"}) > 1000
        for: 1m
        labels: {severity: page}
        annotations:
          summary: 'Produce p99 is {{ $value }} ms'
          description: >-
            The panel "Where the time goes" shows which part is slow. Remote: the followers. Local: the leader's disk.
            Queues: the node needs more CPU.

      - alert: DiskFull
        expr: streamsocial_log_directory_free_bytes{job="kafka"} / streamsocial_log_directory_total_bytes{job="kafka"} < 0.05
        for: 10s
        labels: {severity: page}
        annotations:
          summary: 'Node {{ $labels.node }} has only {{ $value | humanizePercentage }} of its disk left'
          description: >-
            A broker stops when its disk is full. Free space now: reduce retention.ms of the largest topics, which
            deletes whole segments within a minute, or move the directory to a larger disk.

  - name: causes
    rules:
      # The broker is not scraped, and the controller does not report all brokers as active. Unknown counts as down.
      - alert: BrokerDown
        expr: kafka:node_up == 0 unless on() (kafka:brokers_active >= kafka:brokers_expected)
        for: 5s
        labels: {severity: warn}
        annotations:
          summary: 'Broker {{ $labels.node }} is down'
          description: >-
            Its metrics do not answer, and the controller does not count all brokers as active. Read the end of its
            broker.log, then start it again: streamsocial start {{ $labels.node }}. Do not stop another broker until
            this one is in sync again.

      - alert: BrokerNotScraped
        expr: kafka:node_up == 0 and on() (kafka:brokers_active >= kafka:brokers_expected)
        for: 30s
        labels: {severity: warn}
        annotations:
          summary: 'Node {{ $labels.node }} works, but its metrics do not answer'
          description: >-
            The controller counts all brokers as active, so only the monitoring is broken. Try curl
            http://{{ $labels.instance }}/metrics on Prometheus's machine. Check the broker's setting
            streamsocial.metrics.listener, or with Apache Kafka the agent's port.

      - alert: BrokerFenced
        expr: >-
          kafka:brokers_active < kafka:brokers_expected
          and on() (sum(kafka:node_up) == count(kafka:node_up))
        for: 30s
        labels: {severity: warn}
        annotations:
          summary: 'All brokers answer, but only {{ $value }} are active'
          description: >-
            A broker runs, but is fenced. Its heartbeats do not reach the controller, or it is still recovering from an
            unclean shutdown. Read its broker.log, and check that it can connect to the controllers' ports.

      - alert: NoFailureTolerated
        expr: kafka:partitions_without_reserve > 0
        for: 10s
        labels: {severity: warn}
        annotations:
          summary: 'The next failure stops writes: {{ $value }} partition(s) are at their minimum of in-sync replicas'
          description: >-
            Writes continue, but the loss of one more broker stops them. Do not restart anything now. Start the missing
            broker (streamsocial status names it), and wait until all replicas are in sync.

      - alert: NoFailureToleratedForLong
        expr: kafka:partitions_without_reserve > 0
        for: 5m
        labels: {severity: page}
        annotations:
          summary: 'For 5 minutes, the next failure would have stopped writes ({{ $value }} partitions)'
          description: >-
            This takes longer than a restart. Start the missing broker. If its machine is lost, start a new node with
            the same node.id and an empty directory. It copies all data from the others.

      - alert: UnderReplicated
        expr: sum(kafka_server_replicamanager_underreplicatedpartitions{job="kafka"}) > 0
        for: 10s
        labels: {severity: warn}
        annotations:
          summary: '{{ $value }} partition(s) have replicas that are not in sync'
          description: >-
            A broker is missing or too slow. If BrokerDown fires too, start that broker. Otherwise find the broker whose
            replicas are not in sync (streamsocial status), and check its replica lag and its disk.

      - alert: IsrShrinksWithoutExpanding
        expr: >-
          sum(increase(kafka_server_replicamanager_isrshrinks_total{job="kafka"}[15m]))
          - sum(increase(kafka_server_replicamanager_isrexpands_total{job="kafka"}[15m])) > 0.5
          unless sum(kafka_server_replicamanager_underreplicatedpartitions{job="kafka"}) == 0
        for: 5m
        labels: {severity: warn}
        annotations:
          summary: 'Replicas left the ISR and did not return'
          description: >-
            A follower is too slow or stuck. streamsocial status lists the partitions. Compare the disk, the CPU and the
            replica lag of their followers.

      # A replica that a move is adding begins far behind.
      - alert: ReplicaLag
        expr: >-
          kafka_server_replicafetchermanager_maxlag{job="kafka"} > 10000
          unless on() sum(kafka_server_replicamanager_reassigningpartitions{job="kafka"}) > 0
        for: 1m
        labels: {severity: warn}
        annotations:
          summary: 'Node {{ $labels.node }} is {{ $value }} messages behind a leader'
          description: >-
            After a restart the lag decreases by itself. If it grows, the follower's disk or network is too slow, or one
            partition gets too many writes.

      - alert: NoRaftLeader
        # Without a majority, a voter of Apache Kafka asks for pre-votes again and again, and follows the old leader in
        # between. So current_leader does not change, but current_state changes every few seconds.
        expr: >-
          max by (job, instance, node) (
            kafka_server_raftmetrics_current_leader{job="kafka"} < bool 0
            or max_over_time(kafka_server_raftmetrics_current_state{job="kafka",state=~"candidate|prospective.*|unattached.*"}[8s])
          ) == 1
        for: 15s
        labels: {severity: warn}
        annotations:
          summary: 'Node {{ $labels.node }} knows no leader of the metadata quorum'
          description: >-
            If only this node reports it, the node is cut off: check that it can connect to the other controllers'
            ports. If all nodes report it, the quorum has no majority: start the missing nodes.

      - alert: ControllerElections
        expr: changes(kafka_server_raftmetrics_current_epoch{job="kafka"}[5m]) > 5
        for: 10s
        labels: {severity: warn}
        annotations:
          summary: 'Node {{ $labels.node }} saw {{ $value }} changes of the controller epoch in 5 minutes'
          description: >-
            Controllers lose contact with each other. Look for slow syncs of the disk, an overloaded machine, or a bad
            network between the controllers. Increase controller.quorum.fetch.timeout.ms only when you know the cause.

      - alert: FetchErrors
        expr: >-
          sum(rate(kafka_server_brokertopicmetrics_failedfetchrequests_total{job="kafka",topic=""}[1m]))
          / sum(rate(kafka_server_brokertopicmetrics_totalfetchrequests_total{job="kafka",topic=""}[1m])) > 0.01
        for: 3m
        labels: {severity: warn}
        annotations:
          summary: '{{ $value | humanizePercentage }} of fetch requests fail'
          description: >-
            Look at the errors by code. OFFSET_OUT_OF_RANGE: records are deleted before consumers read them.
            NOT_LEADER_OR_FOLLOWER: clients do not find new leaders.

      # Minutes without requests have no p99 (NaN), so they are not part of the mean.
      - alert: ProduceSlow
        expr: >-
          max(kafka_network_requestmetrics_totaltimems{job="kafka",request="Produce",quantile="0.99"}) > 50
          and
          max(kafka_network_requestmetrics_totaltimems{job="kafka",request="Produce",quantile="0.99"})
          > 2 * avg_over_time((max(
          kafka_network_requestmetrics_totaltimems{job="kafka",request="Produce",quantile="0.99"}) >= 0)[1h:1m] offset 10m)
        for: 2m
        labels: {severity: warn}
        annotations:
          summary: 'Produce p99 is {{ $value }} ms, more than twice the mean of the last hour'
          description: >-
            Check whether the load has grown. If not, the panel "Where the time goes" shows which part is slower.

      - alert: LogDirectoryOffline
        expr: kafka_log_logmanager_offlinelogdirectorycount{job="kafka"} > 0
        for: 10s
        labels: {severity: warn}
        annotations:
          summary: 'Node {{ $labels.node }} has {{ $value }} failed log directories'
          description: >-
            The disk failed, or its permissions have changed: see the broker's log. Repair or replace the disk, then
            restart the broker. It copies missing data from the others.

      - alert: DiskAlmostFull
        expr: streamsocial_log_directory_free_bytes{job="kafka"} / streamsocial_log_directory_total_bytes{job="kafka"} < 0.15
        for: 1m
        labels: {severity: warn}
        annotations:
          summary: 'Node {{ $labels.node }} has only {{ $value | humanizePercentage }} of its disk left'
          description: >-
            Reduce retention.ms or retention.bytes of the largest topics, or give the node a larger disk. Apache Kafka's
            brokers do not report free space: watch their disks with the machine's own exporter.

      # A node that is broker and controller has a pool of handlers for each (our brokers: a loop). The metric for both
      # is their mean, so it can be high while clients wait. It is used last, only for Apache Kafka before 4.3, which
      # has no other.
      - alert: RequestHandlersBusy
        expr: >-
          kafka_server_kafkarequesthandlerpool_brokerrequesthandleravgidle_percent{job="kafka"} < 0.3
          or kafka_server_kafkarequesthandlerpool_controllerrequesthandleravgidle_percent{job="kafka"} < 0.3
          or kafka_server_kafkarequesthandlerpool_requesthandleravgidle_percent{job="kafka"} < 0.3
        for: 1m
        labels: {severity: warn}
        annotations:
          summary: 'Request handlers of node {{ $labels.node }} are idle only {{ $value | humanizePercentage }}'
          description: >-
            The node is near its limit. The panel of request rates shows the busiest requests. Distribute leaders over
            more brokers, or give the node more CPU.

      - alert: RequestHandlersExhausted
        expr: >-
          kafka_server_kafkarequesthandlerpool_brokerrequesthandleravgidle_percent{job="kafka"} < 0.2
          or kafka_server_kafkarequesthandlerpool_controllerrequesthandleravgidle_percent{job="kafka"} < 0.2
          or kafka_server_kafkarequesthandlerpool_requesthandleravgidle_percent{job="kafka"} < 0.2
        for: 1m
        labels: {severity: page}
        annotations:
          summary: 'Request handlers of node {{ $labels.node }} are idle only {{ $value | humanizePercentage }}'
          description: >-
            Requests have to wait, and clients will time out. Reduce the load: pause clients that can wait, and move
            leaders to other brokers.

      - alert: NetworkThreadsBusy
        expr: kafka_network_socketserver_networkprocessoravgidle_percent{job="kafka"} < 0.3
        for: 1m
        labels: {severity: warn}
        annotations:
          summary: 'Network threads of node {{ $labels.node }} are idle only {{ $value | humanizePercentage }}'
          description: >-
            There are too many connections, or too many small requests. Let clients send larger batches (linger.ms) and
            share connections.

      - alert: FileDescriptors
        expr: process_open_fds{job="kafka"} / process_max_fds{job="kafka"} > 0.8
        for: 1m
        labels: {severity: warn}
        annotations:
          summary: 'Node {{ $labels.node }} uses {{ $value | humanizePercentage }} of its file descriptors'
          description: >-
            At the limit, the broker can neither accept connections nor open segments. Increase the limit (ulimit -n).
            Then look for clients that leave connections open, and for topics with many small segments.

      - alert: GroupsKeepRebalancing
        expr: sum(kafka_coordinator_group_groupmetadatamanager_numgroupspreparingrebalance{job="kafka"}) > 0
        for: 5m
        labels: {severity: warn}
        annotations:
          summary: '{{ $value }} consumer group(s) have been rebalancing for 5 minutes'
          description: >-
            Members join and leave repeatedly, or one does not respond within max.poll.interval.ms. streamsocial groups
            describe lists the members. Check whether one of them restarts again and again.

      # This rule and the next keep the last value for two minutes, so a restart of the dashboard clears no alert.
      - alert: ConsumerGroupBehind
        expr: >-
          max by(consumergroup) (last_over_time(streamsocial_consumergroup_lag_seconds{job="streamsocial"}[2m])) > 60
        for: 1m
        labels: {severity: warn}
        annotations:
          summary: 'Group {{ $labels.consumergroup }} is {{ $value | humanizeDuration }} behind'
          description: >-
            Events wait longer than a minute for this group. The dashboard shows the trend, and when the group will have
            caught up. If the lag does not decrease, add members (at most one for each partition), or look for slow
            processing.

      # This depends on progress, not on the size of the lag: a large lag that decreases is fine, a small one that does
      # not is an alert.
      - alert: ConsumerGroupStuck
        expr: >-
          max by(consumergroup, topic, partition) (
            streamsocial_consumergroup_stuck_offset{job="streamsocial"}
            or
            (last_over_time(streamsocial_consumergroup_stuck_offset{job="streamsocial"}[2m])
              unless on(consumergroup) streamsocial_consumergroup_progress{job="streamsocial",progress!="UNKNOWN"} == 1))
        for: 30s
        labels: {severity: warn}
        annotations:
          summary: >-
            Group {{ $labels.consumergroup }} is stuck in {{ $labels.topic }}-{{ $labels.partition }} at offset
            {{ $value | printf "%.0f" }}
          description: >-
            streamsocial groups describe shows the partition's member. If there is one, read its log: it may hang, or
            fail at this record. Otherwise start the group's consumers, or delete the group if nobody needs it.

      - alert: RecordsGivenUp
        expr: count by(group) (streamsocial_share_loss_records{job="kafka",cause="dropped"} > 0)
        labels: {severity: warn}
        annotations:
          summary: 'Share group {{ $labels.group }} has given up records without a dead letter'
          description: >-
            They have reached the limit of deliveries. Read the workers' logs. To keep such records, set
            errors.deadletterqueue.topic.name and errors.deadletterqueue.copy.record.enable with streamsocial groups config.
            Review and acknowledge the loss with streamsocial losses.

      - alert: RecordsDeletedUnfinished
        expr: >-
          count by(group) (
            streamsocial_share_loss_records{job="kafka",cause="expired"} > 0
            or
            streamsocial_share_overtaken_records{job="streamsocial"} > 0)
        labels: {severity: warn}
        annotations:
          summary: 'Retention or a deletion took records before share group {{ $labels.group }} had finished them'
          description: >-
            Start or add workers, or lengthen the retention of its topics. Delete the group if nobody needs it.
            streamsocial groups describe shows its members and partitions.
            Review and acknowledge the loss with streamsocial losses.

      - alert: DeadLettersFailing
        expr: max by(group, reason) (streamsocial_share_dead_letters_failing{job="kafka"}) > 0
        for: 30s
        labels: {severity: warn}
        annotations:
          summary: 'Share group {{ $labels.group }} cannot write dead letters: {{ $labels.reason }}'
          description: >-
            The records that wait for their letters hold their partitions back. Mend the reason, or name another topic
            with streamsocial groups config.

      - alert: LongTransaction
        expr: streamsocial_transaction_open_seconds{job="streamsocial"} > 30
        for: 10s
        labels: {severity: warn}
        annotations:
          summary: >-
            Transaction {{ or $labels.transactional_id "without an id" }} holds back the readers of
            {{ $labels.topic }}-{{ $labels.partition }}
          description: >-
            It has been open for {{ $value | humanizeDuration }}. Readers of committed records get nothing that was written
            after its start. If its producer hangs or is gone: {{ $labels.command }}

      - alert: SyncsSlow
        expr: streamsocial_awaited_sync_seconds{job="kafka",quantile="0.50"} > 0.1
        for: 30s
        labels: {severity: warn}
        annotations:
          summary: 'A sync of {{ $labels.instance }} takes {{ $value | humanizeDuration }}'
          description: >-
            Writes to topics that sync wait for it. Look for other work on the node's disk, or give it a faster one.

      - alert: CertificateExpiring
        expr: streamsocial_certificate_expiry_timestamp_seconds{job="kafka"} - time() < 30 * 86400
        for: 30s
        labels: {severity: warn}
        annotations:
          summary: 'A certificate of {{ $labels.instance }} has {{ $value | humanizeDuration }} left'
          description: >-
            After its end, nobody can connect to the listener {{ $labels.listener }}. Replace the file in
            ssl.keystore.location, or the authority if that ends first. The node needs no restart.

      - alert: MirrorStopped
        expr: max by(mirror) (streamsocial_mirror_troubles{job="kafka"}) > 0
        for: 30s
        labels: {severity: warn}
        annotations:
          summary: 'A part of the mirror {{ $labels.mirror }} needs an operator'
          description: 'streamsocial mirror status {{ $labels.mirror }} has the reason, and the command that helps.'

      - alert: MirrorBehind
        expr: >-
          min by(mirror) (streamsocial_mirror_lag_seconds{job="kafka"}) > 30
          or min by(mirror) (streamsocial_mirror_disconnected{job="kafka"}) == 1
        for: 30s
        labels: {severity: warn}
        annotations:
          summary: 'The mirror {{ $labels.mirror }} does not keep up with its source'
          description: 'Check the link. If the source is gone: streamsocial mirror promote {{ $labels.mirror }}'

      - alert: DataLoss
        expr: sum(streamsocial_data_loss_ranges{job="kafka"}) > 0
        labels: {severity: page}
        annotations:
          summary: A partition has lost records
          description: >-
            Neither a replica nor the backup could supply them. List the offset ranges, and then acknowledge them:
            streamsocial losses

      - alert: BucketFailing
        # The second part finds brokers without the bucket.
        expr: >-
          sum(streamsocial_bucket_problems{job="kafka"}) > 0
          or count(kafka_server_replicamanager_atminisrpartitioncount{job="kafka"})
            > count(streamsocial_bucket_problems{job="kafka"})
        for: 30s
        labels: {severity: warn}
        annotations:
          summary: Work in the cluster's bucket keeps failing
          description: >-
            The backup grows older, the disks fill up, and old records may be unreadable. streamsocial status has the
            reason.

      - alert: HangingTransaction
        expr: sum(kafka_server_replicamanager_partitionswithlatetransactionscount{job="kafka"}) > 0
        for: 30s
        labels: {severity: page}
        annotations:
          summary: '{{ $value }} partition(s) have a transaction that is older than any timeout'
          description: >-
            It will not end by itself, and readers of committed records wait behind it. streamsocial transactions list
            --open shows it, and the command that aborts it.

      - alert: MonitorBlind
        expr: >-
          time() - max(streamsocial_monitor_last_round_timestamp_seconds{job="streamsocial"}) > 30
          or
          max(up{job="streamsocial"}) == 0
        for: 30s
        labels: {severity: warn}
        annotations:
          summary: 'Lag is unknown: the monitor has not checked the cluster for 30 seconds'
          description: >-
            Metrics about consumer groups are outdated. Check that the dashboard runs (streamsocial up or streamsocial
            dashboard) and answers at /metrics. On any address but loopback, Prometheus needs its token.

  # What the social platform's users find, according to the gateway's probe. The dashboard reports it. A gateway's own
  # /metrics has the same names, so these rules select no job. If you scrape a gateway, call its job `gateway`.
  - name: platform
    rules:
      - alert: GatewayDown
        expr: streamsocial_gateway_up == 0 or up{job="gateway"} == 0
        for: 10s
        labels: {severity: page}
        annotations:
          summary: 'Users can neither post nor read: gateway {{ or $labels.gateway $labels.instance }} does not answer'
          description: >-
            On the gateway's machine, streamsocial status says whether it is paused or has ended. Then run streamsocial
            resume gateway or streamsocial start gateway.

      - alert: WritesFailing
        expr: streamsocial_gateway_ready == 0 unless streamsocial_gateway_standby == 1
        for: 10s
        labels: {severity: page}
        annotations:
          summary: 'Users cannot post through gateway {{ or $labels.gateway $labels.instance }}'
          description: >-
            The brokers do not store the gateway's probes. Its /health/ready has the reason, and streamsocial topics
            describe user-actions shows leaders and in-sync replicas.

      - alert: ResultsStale
        expr: max by(group) (streamsocial_results_stale) == 1
        for: 10s
        labels: {severity: page}
        annotations:
          summary: 'Users get stale results from {{ $labels.group }}, or none'
          description: >-
            If the consumer has ended, run streamsocial start {{ $labels.group }}; if it is paused, streamsocial resume
            {{ $labels.group }}. Otherwise read platform/{{ $labels.group }}.log in the data directory.

      # Every consumer sets the same record aside, so the largest number counts.
      - alert: EventsSetAside
        expr: >-
          max(increase(streamsocial_consumer_set_aside_total[5m]) or increase(streamsocial_results_set_aside_total[5m]))
          > 0
        labels: {severity: warn}
        annotations:
          summary: 'Consumers have set events aside in the last 5 minutes, and users will not see them'
          description: >-
            A producer writes records that are not valid events, or writes them to the wrong partition. streamsocial
            status has the reason, and the command that shows the last of these records.

      - alert: ErasureOverdue
        expr: max(streamsocial_erasure_pending_seconds) > 27 * 86400
        labels: {severity: warn}
        annotations:
          summary: 'A deletion is not erased after {{ $value | humanizeDuration }}'
          description: >-
            streamsocial erase --now erases it, or says what prevents that. The eraser's own reasons are in
            platform/eraser.log in the data directory.

  # These rules cover long periods, so they are evaluated only once a minute.
  - name: topics
    interval: 1m
    rules:
      - record: kafka:topic_messages_in:increase10m
        expr: >-
          sum by(topic) (increase(kafka_server_brokertopicmetrics_messagesin_total{job="kafka",topic!="",topic!~"__.*"}[10m]))

      # A topic counts as used if it had more than 10 messages in any 10 minutes of the last day. Then 10 minutes
      # without a message are not just chance. The alert lasts as long as the silence, but at most a day. After that,
      # the topic counts as unused.
      - alert: TopicWentQuiet
        expr: >-
          kafka:topic_messages_in:increase10m == 0
          and
          max_over_time(kafka:topic_messages_in:increase10m[1d]) > 10
        labels: {severity: warn}
        annotations:
          summary: 'Topic {{ $labels.topic }} has had no new message for at least 10 minutes'
          description: >-
            It had many messages within the last day. Check its producers first, then the errors by code. Silence this
            alert for topics where pauses are normal.
