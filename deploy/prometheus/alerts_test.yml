# Tests that every alert is quiet, fires and clears: promtool test rules alerts_test.yml alerts_hours_test.yml
# Values of a series: '0x19 1x39' is 20 times 0, then 40 times 1. _ means no sample. ALERTS is Prometheus's own series.
rule_files: [alerts.yml]
evaluation_interval: 10s
group_eval_order: [cluster, symptoms, causes]

tests:
  # Broker 2 does not answer from 20 s to 60 s. The controller on node 1 fences it at once. All replicas are in sync
  # again at 80 s.
  - name: A broker is killed and comes back
    interval: 1s
    input_series:
      - {series: 'up{job="kafka",instance="127.0.0.1:9404",node="1"}', values: '1x100'}
      - {series: 'up{job="kafka",instance="127.0.0.1:9405",node="2"}', values: '1x19 0x39 1x40'}
      - {series: 'up{job="kafka",instance="127.0.0.1:9406",node="3"}', values: '1x100'}
      - {series: 'kafka_controller_kafkacontroller_activecontrollercount{job="kafka",instance="127.0.0.1:9404",node="1"}', values: '1x100'}
      - {series: 'kafka_controller_kafkacontroller_activecontrollercount{job="kafka",instance="127.0.0.1:9406",node="3"}', values: '0x100'}
      - {series: 'kafka_controller_kafkacontroller_activebrokercount{job="kafka",instance="127.0.0.1:9404",node="1"}', values: '3x19 2x39 3x40'}
      - {series: 'kafka_controller_kafkacontroller_activebrokercount{job="kafka",instance="127.0.0.1:9406",node="3"}', values: '3x100'}
      - {series: 'kafka_controller_kafkacontroller_offlinepartitionscount{job="kafka",instance="127.0.0.1:9404",node="1"}', values: '0x100'}
      - {series: 'kafka_server_replicamanager_underreplicatedpartitions{job="kafka",instance="127.0.0.1:9404",node="1"}', values: '0x19 30x59 0x20'}
      - {series: 'kafka_server_replicamanager_underreplicatedpartitions{job="kafka",instance="127.0.0.1:9406",node="3"}', values: '0x19 27x59 0x20'}
      - {series: 'kafka_server_replicamanager_underminisrpartitioncount{job="kafka",instance="127.0.0.1:9404",node="1"}', values: '0x100'}
      - {series: 'kafka_cluster_partition_atminisr{job="kafka",instance="127.0.0.1:9404",node="1",topic="posts",partition="0"}', values: '0x19 1x59 0x20'}
      - {series: 'kafka_cluster_partition_underreplicated{job="kafka",instance="127.0.0.1:9404",node="1",topic="posts",partition="0"}', values: '0x19 1x59 0x20'}
      - {series: 'kafka_cluster_partition_atminisr{job="kafka",instance="127.0.0.1:9406",node="3",topic="posts",partition="1"}', values: '0x19 1x59 0x20'}
      - {series: 'kafka_cluster_partition_underreplicated{job="kafka",instance="127.0.0.1:9406",node="3",topic="posts",partition="1"}', values: '0x19 1x59 0x20'}
    promql_expr_test:
      - eval_time: 25s
        expr: 'count by (severity) (ALERTS{alertname="BrokerDown",alertstate="firing"})'
        exp_samples: []
      - eval_time: 35s
        expr: 'count by (severity) (ALERTS{alertname="BrokerDown",alertstate="firing"})'
        exp_samples: [{labels: '{severity="warn"}', value: 1}]
      - eval_time: 70s
        expr: 'count by (severity) (ALERTS{alertname="BrokerDown",alertstate="firing"})'
        exp_samples: []
      - eval_time: 35s
        expr: 'count by (severity) (ALERTS{alertname="BrokerNotScraped",alertstate="firing"})'
        exp_samples: []
      - eval_time: 25s
        expr: 'count by (severity) (ALERTS{alertname="UnderReplicated",alertstate="firing"})'
        exp_samples: []
      - eval_time: 40s
        expr: 'count by (severity) (ALERTS{alertname="UnderReplicated",alertstate="firing"})'
        exp_samples: [{labels: '{severity="warn"}', value: 1}]
      - eval_time: 95s
        expr: 'count by (severity) (ALERTS{alertname="UnderReplicated",alertstate="firing"})'
        exp_samples: []
      - eval_time: 25s
        expr: 'count by (severity) (ALERTS{alertname="NoFailureTolerated",alertstate="firing"})'
        exp_samples: []
      - eval_time: 40s
        expr: 'count by (severity) (ALERTS{alertname="NoFailureTolerated",alertstate="firing"})'
        exp_samples: [{labels: '{severity="warn"}', value: 1}]
      - eval_time: 95s
        expr: 'count by (severity) (ALERTS{alertname="NoFailureTolerated",alertstate="firing"})'
        exp_samples: []
      - eval_time: 40s
        expr: 'count by (severity) (ALERTS{alertname="QuorumLost",alertstate="firing"})'
        exp_samples: []
      - eval_time: 40s
        expr: 'count by (severity) (ALERTS{alertname="UnderMinISR",alertstate="firing"})'
        exp_samples: []
      - eval_time: 15s
        expr: 'kafka:failures_tolerated'
        exp_samples: [{labels: 'kafka:failures_tolerated{}', value: 1}]
      - eval_time: 40s
        expr: 'kafka:failures_tolerated'
        exp_samples: [{labels: 'kafka:failures_tolerated{}', value: 0}]
      - eval_time: 95s
        expr: 'kafka:failures_tolerated'
        exp_samples: [{labels: 'kafka:failures_tolerated{}', value: 1}]
      - eval_time: 40s
        expr: 'kafka:brokers_active'
        exp_samples: [{labels: 'kafka:brokers_active{}', value: 2}]
      - eval_time: 40s
        expr: 'kafka:brokers_expected'
        exp_samples: [{labels: 'kafka:brokers_expected{}', value: 3}]

  # There is no majority from 20 s to 60 s. No controller is active, and the last broker rejects writes.
  - name: Two brokers are gone
    interval: 1s
    input_series:
      - {series: 'up{job="kafka",instance="127.0.0.1:9404",node="1"}', values: '1x100'}
      - {series: 'up{job="kafka",instance="127.0.0.1:9405",node="2"}', values: '1x19 0x39 1x40'}
      - {series: 'up{job="kafka",instance="127.0.0.1:9406",node="3"}', values: '1x19 0x39 1x40'}
      - {series: 'kafka_controller_kafkacontroller_activecontrollercount{job="kafka",instance="127.0.0.1:9404",node="1"}', values: '1x19 0x39 1x40'}
      - {series: 'kafka_controller_kafkacontroller_activebrokercount{job="kafka",instance="127.0.0.1:9404",node="1"}', values: '3x100'}
      - {series: 'kafka_controller_kafkacontroller_offlinepartitionscount{job="kafka",instance="127.0.0.1:9404",node="1"}', values: '0x100'}
      - {series: 'kafka_server_replicamanager_atminisrpartitioncount{job="kafka",instance="127.0.0.1:9404",node="1"}', values: '0x100'}
      - {series: 'kafka_server_replicamanager_underminisrpartitioncount{job="kafka",instance="127.0.0.1:9404",node="1"}', values: '0x19 30x39 0x40'}
      - {series: 'kafka_server_raftmetrics_current_leader{job="kafka",instance="127.0.0.1:9404",node="1"}', values: '1x19 -1x39 1x40'}
      - {series: 'kafka_server_raftmetrics_current_leader{job="kafka",instance="127.0.0.1:9405",node="2"}', values: '_x19 _x39 1x40'}
      - {series: 'kafka_server_raftmetrics_current_leader{job="kafka",instance="127.0.0.1:9406",node="3"}', values: '_x19 _x39 1x40'}
    promql_expr_test:
      - eval_time: 25s
        expr: 'count by (severity) (ALERTS{alertname="QuorumLost",alertstate="firing"})'
        exp_samples: []
      - eval_time: 45s
        expr: 'count by (severity) (ALERTS{alertname="QuorumLost",alertstate="firing"})'
        exp_samples: [{labels: '{severity="page"}', value: 1}]
      - eval_time: 90s
        expr: 'count by (severity) (ALERTS{alertname="QuorumLost",alertstate="firing"})'
        exp_samples: []
      - eval_time: 45s
        expr: 'count by (severity) (ALERTS{alertname="BrokerDown",alertstate="firing"})'
        exp_samples: [{labels: '{severity="warn"}', value: 2}]
      - eval_time: 90s
        expr: 'count by (severity) (ALERTS{alertname="BrokerDown",alertstate="firing"})'
        exp_samples: []
      - eval_time: 45s
        expr: 'count by (severity) (ALERTS{alertname="ActiveControllers",alertstate="firing"})'
        exp_samples: [{labels: '{severity="page"}', value: 1}]
      - eval_time: 90s
        expr: 'count by (severity) (ALERTS{alertname="ActiveControllers",alertstate="firing"})'
        exp_samples: []
      - eval_time: 45s
        expr: 'count by (severity) (ALERTS{alertname="UnderMinISR",alertstate="firing"})'
        exp_samples: [{labels: '{severity="page"}', value: 1}]
      - eval_time: 90s
        expr: 'count by (severity) (ALERTS{alertname="UnderMinISR",alertstate="firing"})'
        exp_samples: []
      - eval_time: 45s
        expr: 'count by (severity) (ALERTS{alertname="NoRaftLeader",alertstate="firing"})'
        exp_samples: [{labels: '{severity="warn"}', value: 1}]
      - eval_time: 90s
        expr: 'count by (severity) (ALERTS{alertname="NoRaftLeader",alertstate="firing"})'
        exp_samples: []
      - eval_time: 45s
        expr: 'kafka:failures_tolerated'
        exp_samples: [{labels: 'kafka:failures_tolerated{}', value: -1}]

  # Node 1 is cut off from 20 s to 60 s and, like Apache Kafka's voters, keeps the old leader. Node 2 sees an election
  # of two seconds.
  - name: A voter that is not elected
    interval: 1s
    input_series:
      - {series: 'kafka_server_raftmetrics_current_leader{job="kafka",instance="127.0.0.1:9404",node="1"}', values: '2x100'}
      - {series: 'kafka_server_raftmetrics_current_leader{job="kafka",instance="127.0.0.1:9405",node="2"}', values: '2x19 -1x1 2x79'}
      - {series: 'kafka_server_raftmetrics_current_state{job="kafka",instance="127.0.0.1:9404",node="1",state="follower"}', values: '1x19 _x5 1x5 _x5 1x5 _x5 1x5 _x3 1x40'}
      - {series: 'kafka_server_raftmetrics_current_state{job="kafka",instance="127.0.0.1:9404",node="1",state="prospective-voted"}', values: '_x19 1x5 _x5 1x5 _x5 1x5 _x5 1x3 _x40'}
      - {series: 'kafka_server_raftmetrics_current_state{job="kafka",instance="127.0.0.1:9405",node="2",state="leader"}', values: '1x19 _x1 1x79'}
      - {series: 'kafka_server_raftmetrics_current_state{job="kafka",instance="127.0.0.1:9405",node="2",state="candidate"}', values: '_x19 1x1 _x79'}
    promql_expr_test:
      - eval_time: 34s
        expr: 'count by (node) (ALERTS{alertname="NoRaftLeader",alertstate="firing"})'
        exp_samples: []
      - eval_time: 40s
        expr: 'count by (node) (ALERTS{alertname="NoRaftLeader",alertstate="firing"})'
        exp_samples: [{labels: '{node="1"}', value: 1}]
      - eval_time: 60s
        expr: 'count by (node) (ALERTS{alertname="NoRaftLeader",alertstate="firing"})'
        exp_samples: [{labels: '{node="1"}', value: 1}]
      - eval_time: 80s
        expr: 'count by (node) (ALERTS{alertname="NoRaftLeader",alertstate="firing"})'
        exp_samples: []

  # A second node claims to be the active controller from 20 s to 60 s.
  - name: Two active controllers
    interval: 1s
    input_series:
      - {series: 'kafka_controller_kafkacontroller_activecontrollercount{job="kafka",instance="127.0.0.1:9404",node="1"}', values: '1x100'}
      - {series: 'kafka_controller_kafkacontroller_activecontrollercount{job="kafka",instance="127.0.0.1:9405",node="2"}', values: '0x19 1x39 0x40'}
    promql_expr_test:
      - eval_time: 25s
        expr: 'count by (severity) (ALERTS{alertname="ActiveControllers",alertstate="firing"})'
        exp_samples: []
      - eval_time: 45s
        expr: 'count by (severity) (ALERTS{alertname="ActiveControllers",alertstate="firing"})'
        exp_samples: [{labels: '{severity="page"}', value: 1}]
      - eval_time: 90s
        expr: 'count by (severity) (ALERTS{alertname="ActiveControllers",alertstate="firing"})'
        exp_samples: []

  # Broker 3 is not scraped from 20 s to 90 s, but the controller reports three active brokers.
  - name: Only the metrics of a broker are gone
    interval: 1s
    input_series:
      - {series: 'up{job="kafka",instance="127.0.0.1:9404",node="1"}', values: '1x130'}
      - {series: 'up{job="kafka",instance="127.0.0.1:9405",node="2"}', values: '1x130'}
      - {series: 'up{job="kafka",instance="127.0.0.1:9406",node="3"}', values: '1x19 0x69 1x40'}
      - {series: 'kafka_controller_kafkacontroller_activecontrollercount{job="kafka",instance="127.0.0.1:9404",node="1"}', values: '1x130'}
      - {series: 'kafka_controller_kafkacontroller_activebrokercount{job="kafka",instance="127.0.0.1:9404",node="1"}', values: '3x130'}
    promql_expr_test:
      - eval_time: 25s
        expr: 'count by (severity) (ALERTS{alertname="BrokerNotScraped",alertstate="firing"})'
        exp_samples: []
      - eval_time: 70s
        expr: 'count by (severity) (ALERTS{alertname="BrokerNotScraped",alertstate="firing"})'
        exp_samples: [{labels: '{severity="warn"}', value: 1}]
      - eval_time: 110s
        expr: 'count by (severity) (ALERTS{alertname="BrokerNotScraped",alertstate="firing"})'
        exp_samples: []
      - eval_time: 70s
        expr: 'count by (severity) (ALERTS{alertname="BrokerDown",alertstate="firing"})'
        exp_samples: []

  # All brokers answer, but only two are active from 20 s to 90 s.
  - name: A broker runs and is fenced
    interval: 1s
    input_series:
      - {series: 'up{job="kafka",instance="127.0.0.1:9404",node="1"}', values: '1x130'}
      - {series: 'up{job="kafka",instance="127.0.0.1:9405",node="2"}', values: '1x130'}
      - {series: 'up{job="kafka",instance="127.0.0.1:9406",node="3"}', values: '1x130'}
      - {series: 'kafka_controller_kafkacontroller_activecontrollercount{job="kafka",instance="127.0.0.1:9404",node="1"}', values: '1x130'}
      - {series: 'kafka_controller_kafkacontroller_activebrokercount{job="kafka",instance="127.0.0.1:9404",node="1"}', values: '3x19 2x69 3x40'}
    promql_expr_test:
      - eval_time: 25s
        expr: 'count by (severity) (ALERTS{alertname="BrokerFenced",alertstate="firing"})'
        exp_samples: []
      - eval_time: 70s
        expr: 'count by (severity) (ALERTS{alertname="BrokerFenced",alertstate="firing"})'
        exp_samples: [{labels: '{severity="warn"}', value: 1}]
      - eval_time: 110s
        expr: 'count by (severity) (ALERTS{alertname="BrokerFenced",alertstate="firing"})'
        exp_samples: []
      - eval_time: 70s
        expr: 'count by (severity) (ALERTS{alertname="BrokerDown",alertstate="firing"})'
        exp_samples: []

  # Nodes 1 and 2 are voters and brokers, node 3 is only a voter, and nodes 4 to 6 are only brokers. Node 6 is drained,
  # and removed at 80 s. Nodes 2 and 3 die at 150 s.
  - name: A cluster that has grown shrinks
    interval: 10s
    input_series:
      - {series: 'up{job="kafka",instance="n1",node="1"}', values: '1x20'}
      - {series: 'up{job="kafka",instance="n2",node="2"}', values: '1x14 0x5'}
      - {series: 'up{job="kafka",instance="n3",node="3"}', values: '1x14 0x5'}
      - {series: 'up{job="kafka",instance="n4",node="4"}', values: '1x20'}
      - {series: 'up{job="kafka",instance="n5",node="5"}', values: '1x20'}
      - {series: 'up{job="kafka",instance="n6",node="6"}', values: '1x7 0x12'}
      - {series: 'kafka_server_raftmetrics_number_of_voters{job="kafka",instance="n1",node="1"}', values: '3x20'}
      - {series: 'kafka_server_raftmetrics_number_of_voters{job="kafka",instance="n3",node="3"}', values: '3x14 stale'}
      - {series: 'kafka_server_kafkaserver_brokerstate{job="kafka",instance="n1",node="1"}', values: '3x20'}
      - {series: 'kafka_server_raftmetrics_current_state{job="kafka",instance="n4",node="4",state="observer"}', values: '1x20'}
      - {series: 'kafka_server_raftmetrics_current_state{job="kafka",instance="n5",node="5",state="observer"}', values: '1x20'}
      - {series: 'kafka_server_raftmetrics_current_state{job="kafka",instance="n6",node="6",state="observer"}', values: '1x7 stale'}
      - {series: 'kafka_controller_kafkacontroller_activecontrollercount{job="kafka",instance="n1",node="1"}', values: '1x14 0x5'}
      - {series: 'kafka_controller_kafkacontroller_activebrokercount{job="kafka",instance="n1",node="1"}', values: '5x7 4x12'}
      - {series: 'streamsocial_node_removed{job="kafka",instance="n1",node="1",id="6"}', values: '_x8 1x12'}
      - {series: 'kafka_server_replicamanager_reassigningpartitions{job="kafka",instance="n1",node="1"}', values: '2x7 0x12'}
      - {series: 'kafka_server_replicafetchermanager_maxlag{job="kafka",instance="n4",node="4"}', values: '900000x7 0x12'}
    promql_expr_test:
      - eval_time: 70s
        expr: 'ALERTS'
        exp_samples: []
      - eval_time: 70s
        expr: 'kafka:brokers_expected'
        exp_samples: [{labels: 'kafka:brokers_expected{}', value: 5}]
      - eval_time: 140s
        expr: 'ALERTS'
        exp_samples: []
      - eval_time: 140s
        expr: 'kafka:voters_to_spare'
        exp_samples: [{labels: 'kafka:voters_to_spare{}', value: 1}]
      - eval_time: 180s
        expr: 'count by (alertname, node) (ALERTS{alertname=~"QuorumLost|BrokerDown",alertstate="firing"})'
        exp_samples: [{labels: '{alertname="QuorumLost"}', value: 1}, {labels: '{alertname="BrokerDown",node="2"}', value: 1}, {labels: '{alertname="BrokerDown",node="3"}', value: 1}]

  # The targets appear at 120 s.
  - name: Nothing is scraped
    interval: 10s
    input_series:
      - {series: 'up{job="kafka",instance="127.0.0.1:9404",node="1"}', values: '_x11 1x20'}
    promql_expr_test:
      - eval_time: 100s
        expr: 'count by (severity) (ALERTS{alertname="MetricsMissing",alertstate="firing"})'
        exp_samples: [{labels: '{severity="page"}', value: 1}]
      - eval_time: 180s
        expr: 'count by (severity) (ALERTS{alertname="MetricsMissing",alertstate="firing"})'
        exp_samples: []

  # One controller reports three offline partitions from 20 s to 60 s.
  - name: Partitions without a leader
    interval: 1s
    input_series:
      - {series: 'kafka_controller_kafkacontroller_offlinepartitionscount{job="kafka",instance="127.0.0.1:9404",node="1"}', values: '0x19 3x39 0x40'}
      - {series: 'kafka_controller_kafkacontroller_offlinepartitionscount{job="kafka",instance="127.0.0.1:9405",node="2"}', values: '0x100'}
      - {series: 'kafka_controller_kafkacontroller_offlinepartitionscount{job="kafka",instance="127.0.0.1:9406",node="3"}', values: '0x100'}
    promql_expr_test:
      - eval_time: 25s
        expr: 'count by (severity) (ALERTS{alertname="OfflinePartitions",alertstate="firing"})'
        exp_samples: []
      - eval_time: 45s
        expr: 'count by (severity) (ALERTS{alertname="OfflinePartitions",alertstate="firing"})'
        exp_samples: [{labels: '{severity="page"}', value: 1}]
      - eval_time: 90s
        expr: 'count by (severity) (ALERTS{alertname="OfflinePartitions",alertstate="firing"})'
        exp_samples: []

  # One election at 60 s. The alert ends after five minutes.
  - name: An unclean election
    interval: 10s
    input_series:
      - {series: 'kafka_controller_controllerstats_uncleanleaderelections_total{job="kafka",instance="127.0.0.1:9404",node="1"}', values: '0x5 1x60'}
      - {series: 'kafka_controller_controllerstats_uncleanleaderelections_total{job="kafka",instance="127.0.0.1:9405",node="2"}', values: '0x66'}
      - {series: 'kafka_controller_controllerstats_uncleanleaderelections_total{job="kafka",instance="127.0.0.1:9406",node="3"}', values: '0x66'}
    promql_expr_test:
      - eval_time: 50s
        expr: 'count by (severity) (ALERTS{alertname="UncleanLeaderElection",alertstate="firing"})'
        exp_samples: []
      - eval_time: 120s
        expr: 'count by (severity) (ALERTS{alertname="UncleanLeaderElection",alertstate="firing"})'
        exp_samples: [{labels: '{severity="page"}', value: 1}]
      - eval_time: 10m
        expr: 'count by (severity) (ALERTS{alertname="UncleanLeaderElection",alertstate="firing"})'
        exp_samples: []

  # 100 requests a second, of which 5 fail from 2 to 8 minutes. The topic's own series must not count twice.
  - name: Produce requests fail
    interval: 10s
    input_series:
      - {series: 'kafka_server_brokertopicmetrics_totalproducerequests_total{job="kafka",instance="127.0.0.1:9404",node="1"}', values: '0+1000x90'}
      - {series: 'kafka_server_brokertopicmetrics_failedproducerequests_total{job="kafka",instance="127.0.0.1:9404",node="1"}', values: '0x11 50+50x35 1800x42'}
      - {series: 'kafka_server_brokertopicmetrics_failedproducerequests_total{job="kafka",instance="127.0.0.1:9405",node="2",topic="a"}', values: '0+1000x90'}
    promql_expr_test:
      - eval_time: 110s
        expr: 'count by (severity) (ALERTS{alertname="ProduceErrors",alertstate="firing"})'
        exp_samples: []
      - eval_time: 4m
        expr: 'count by (severity) (ALERTS{alertname="ProduceErrors",alertstate="firing"})'
        exp_samples: []
      - eval_time: 7m
        expr: 'count by (severity) (ALERTS{alertname="ProduceErrors",alertstate="firing"})'
        exp_samples: [{labels: '{severity="page"}', value: 1}]
      - eval_time: 13m
        expr: 'count by (severity) (ALERTS{alertname="ProduceErrors",alertstate="firing"})'
        exp_samples: []

  # The same for Fetch requests.
  - name: Fetch requests fail
    interval: 10s
    input_series:
      - {series: 'kafka_server_brokertopicmetrics_totalfetchrequests_total{job="kafka",instance="127.0.0.1:9404",node="1"}', values: '0+1000x90'}
      - {series: 'kafka_server_brokertopicmetrics_failedfetchrequests_total{job="kafka",instance="127.0.0.1:9404",node="1"}', values: '0x11 50+50x35 1800x42'}
    promql_expr_test:
      - eval_time: 110s
        expr: 'count by (severity) (ALERTS{alertname="FetchErrors",alertstate="firing"})'
        exp_samples: []
      - eval_time: 7m
        expr: 'count by (severity) (ALERTS{alertname="FetchErrors",alertstate="firing"})'
        exp_samples: [{labels: '{severity="warn"}', value: 1}]
      - eval_time: 13m
        expr: 'count by (severity) (ALERTS{alertname="FetchErrors",alertstate="firing"})'
        exp_samples: []

  # p99 is 1.5 s from 1 to 4 minutes on one broker.
  - name: Produce takes seconds
    interval: 10s
    input_series:
      - {series: 'kafka_network_requestmetrics_totaltimems{job="kafka",instance="127.0.0.1:9404",node="1",request="Produce",quantile="0.99"}', values: '4x40'}
      - {series: 'kafka_network_requestmetrics_totaltimems{job="kafka",instance="127.0.0.1:9405",node="2",request="Produce",quantile="0.99"}', values: '5x5 1500x17 5x20'}
      - {series: 'kafka_network_requestmetrics_totaltimems{job="kafka",instance="127.0.0.1:9406",node="3",request="Fetch",quantile="0.99"}', values: '9000x40'}
    promql_expr_test:
      - eval_time: 50s
        expr: 'count by (severity) (ALERTS{alertname="ProduceVerySlow",alertstate="firing"})'
        exp_samples: []
      - eval_time: 3m
        expr: 'count by (severity) (ALERTS{alertname="ProduceVerySlow",alertstate="firing"})'
        exp_samples: [{labels: '{severity="page"}', value: 1}]
      - eval_time: 6m
        expr: 'count by (severity) (ALERTS{alertname="ProduceVerySlow",alertstate="firing"})'
        exp_samples: []

  # 20 ms for 90 minutes, 80 ms for 8 minutes, then 20 ms again.
  - name: Produce is slower than it was
    interval: 1m
    input_series:
      - {series: 'kafka_network_requestmetrics_totaltimems{job="kafka",instance="127.0.0.1:9404",node="1",request="Produce",quantile="0.99"}', values: '20x89 80x7 20x30'}
    promql_expr_test:
      - eval_time: 85m
        expr: 'count by (severity) (ALERTS{alertname="ProduceSlow",alertstate="firing"})'
        exp_samples: []
      - eval_time: 96m
        expr: 'count by (severity) (ALERTS{alertname="ProduceSlow",alertstate="firing"})'
        exp_samples: [{labels: '{severity="warn"}', value: 1}]
      - eval_time: 110m
        expr: 'count by (severity) (ALERTS{alertname="ProduceSlow",alertstate="firing"})'
        exp_samples: []

  # The same, but after half an hour there are two minutes without requests.
  - name: Produce is slower than it was in those minutes that had requests
    interval: 1m
    input_series:
      - {series: 'kafka_network_requestmetrics_totaltimems{job="kafka",instance="127.0.0.1:9404",node="1",request="Produce",quantile="0.99"}', values: '20x29 NaN NaN 20x57 80x7 20x30'}
    promql_expr_test:
      - eval_time: 85m
        expr: 'count by (severity) (ALERTS{alertname="ProduceSlow",alertstate="firing"})'
        exp_samples: []
      - eval_time: 96m
        expr: 'count by (severity) (ALERTS{alertname="ProduceSlow",alertstate="firing"})'
        exp_samples: [{labels: '{severity="warn"}', value: 1}]
      - eval_time: 110m
        expr: 'count by (severity) (ALERTS{alertname="ProduceSlow",alertstate="firing"})'
        exp_samples: []

  # Of 1000 bytes, 140 are free from 1 minute on, 40 from 3 minutes, 500 from 5 minutes.
  - name: A disk fills
    interval: 10s
    input_series:
      - {series: 'streamsocial_log_directory_total_bytes{job="kafka",instance="127.0.0.1:9404",node="1"}', values: '1000x60'}
      - {series: 'streamsocial_log_directory_free_bytes{job="kafka",instance="127.0.0.1:9404",node="1"}', values: '500x5 140x11 40x11 500x30'}
    promql_expr_test:
      - eval_time: 50s
        expr: 'count by (severity) (ALERTS{alertname="DiskAlmostFull",alertstate="firing"})'
        exp_samples: []
      - eval_time: 150s
        expr: 'count by (severity) (ALERTS{alertname="DiskAlmostFull",alertstate="firing"})'
        exp_samples: [{labels: '{severity="warn"}', value: 1}]
      - eval_time: 150s
        expr: 'count by (severity) (ALERTS{alertname="DiskFull",alertstate="firing"})'
        exp_samples: []
      - eval_time: 250s
        expr: 'count by (severity) (ALERTS{alertname="DiskFull",alertstate="firing"})'
        exp_samples: [{labels: '{severity="page"}', value: 1}]
      - eval_time: 8m
        expr: 'count by (severity) (ALERTS{alertname="DiskFull",alertstate="firing"})'
        exp_samples: []
      - eval_time: 8m
        expr: 'count by (severity) (ALERTS{alertname="DiskAlmostFull",alertstate="firing"})'
        exp_samples: []

  # Broker 2 is not in the ISR from 1 to 8 minutes. The topic "single" has one copy, and "pair" has two and needs both.
  # They are always at their minimum, so they raise no alert. But no failure is tolerated.
  - name: Topics without a replica to spare on a cluster that is well, and no headroom for long
    interval: 10s
    input_series:
      - {series: 'up{job="kafka",instance="127.0.0.1:9404",node="1"}', values: '1x67'}
      - {series: 'up{job="kafka",instance="127.0.0.1:9405",node="2"}', values: '1x67'}
      - {series: 'up{job="kafka",instance="127.0.0.1:9406",node="3"}', values: '1x67'}
      - {series: 'kafka_cluster_partition_atminisr{job="kafka",instance="127.0.0.1:9404",node="1",topic="single",partition="0"}', values: '1x67'}
      - {series: 'kafka_cluster_partition_underreplicated{job="kafka",instance="127.0.0.1:9404",node="1",topic="single",partition="0"}', values: '0x67'}
      - {series: 'kafka_cluster_partition_atminisr{job="kafka",instance="127.0.0.1:9406",node="3",topic="pair",partition="0"}', values: '1x67'}
      - {series: 'kafka_cluster_partition_underreplicated{job="kafka",instance="127.0.0.1:9406",node="3",topic="pair",partition="0"}', values: '0x67'}
      - {series: 'kafka_cluster_partition_atminisr{job="kafka",instance="127.0.0.1:9404",node="1",topic="posts",partition="0"}', values: '0x5 1x41 0x20'}
      - {series: 'kafka_cluster_partition_underreplicated{job="kafka",instance="127.0.0.1:9404",node="1",topic="posts",partition="0"}', values: '0x5 1x41 0x20'}
      - {series: 'kafka_cluster_partition_atminisr{job="kafka",instance="127.0.0.1:9406",node="3",topic="posts",partition="1"}', values: '0x5 1x41 0x20'}
      - {series: 'kafka_cluster_partition_underreplicated{job="kafka",instance="127.0.0.1:9406",node="3",topic="posts",partition="1"}', values: '0x5 1x41 0x20'}
      - {series: 'kafka_cluster_partition_atminisr{job="kafka",instance="127.0.0.1:9406",node="3",topic="posts",partition="0"}', values: '0x67'}
      - {series: 'kafka_cluster_partition_underreplicated{job="kafka",instance="127.0.0.1:9406",node="3",topic="posts",partition="0"}', values: '0x67'}
      - {series: 'kafka_server_replicamanager_atminisrpartitioncount{job="kafka",instance="127.0.0.1:9404",node="1"}', values: '1x5 2x41 1x20'}
      - {series: 'kafka_server_replicamanager_atminisrpartitioncount{job="kafka",instance="127.0.0.1:9406",node="3"}', values: '1x5 2x41 1x20'}
      - {series: 'kafka_server_replicamanager_underminisrpartitioncount{job="kafka",instance="127.0.0.1:9404",node="1"}', values: '0x67'}
      - {series: 'kafka_controller_kafkacontroller_offlinepartitionscount{job="kafka",instance="127.0.0.1:9404",node="1"}', values: '0x67'}
    promql_expr_test:
      - eval_time: 50s
        expr: 'count by (severity) (ALERTS{alertname="NoFailureTolerated",alertstate="firing"})'
        exp_samples: []
      - eval_time: 50s
        expr: 'kafka:partitions_without_reserve'
        exp_samples: [{labels: 'kafka:partitions_without_reserve{}', value: 0}]
      - eval_time: 50s
        expr: 'kafka:failures_tolerated'
        exp_samples: [{labels: 'kafka:failures_tolerated{}', value: 0}]
      - eval_time: 90s
        expr: 'count by (severity) (ALERTS{alertname="NoFailureTolerated",alertstate="firing"})'
        exp_samples: [{labels: '{severity="warn"}', value: 1}]
      - eval_time: 90s
        expr: 'kafka:partitions_without_reserve'
        exp_samples: [{labels: 'kafka:partitions_without_reserve{}', value: 2}]
      - eval_time: 90s
        expr: 'kafka:failures_tolerated'
        exp_samples: [{labels: 'kafka:failures_tolerated{}', value: 0}]
      - eval_time: 4m
        expr: 'count by (severity) (ALERTS{alertname="NoFailureToleratedForLong",alertstate="firing"})'
        exp_samples: []
      - eval_time: 7m
        expr: 'count by (severity) (ALERTS{alertname="NoFailureToleratedForLong",alertstate="firing"})'
        exp_samples: [{labels: '{severity="page"}', value: 1}]
      - eval_time: 10m
        expr: 'count by (severity) (ALERTS{alertname="NoFailureTolerated",alertstate="firing"})'
        exp_samples: []
      - eval_time: 10m
        expr: 'count by (severity) (ALERTS{alertname="NoFailureToleratedForLong",alertstate="firing"})'
        exp_samples: []
      - eval_time: 10m
        expr: 'kafka:failures_tolerated'
        exp_samples: [{labels: 'kafka:failures_tolerated{}', value: 0}]

  # Partitions are at their minimum of in-sync replicas from 1 to 8 minutes. They have no series of their own, so only
  # the brokers' totals show it.
  - name: No headroom for long, known by counts alone
    interval: 10s
    input_series:
      - {series: 'kafka_server_replicamanager_atminisrpartitioncount{job="kafka",instance="127.0.0.1:9404",node="1"}', values: '0x5 12x41 0x20'}
      - {series: 'kafka_server_replicamanager_atminisrpartitioncount{job="kafka",instance="127.0.0.1:9405",node="2"}', values: '0x67'}
      - {series: 'kafka_server_replicamanager_atminisrpartitioncount{job="kafka",instance="127.0.0.1:9406",node="3"}', values: '0x67'}
    promql_expr_test:
      - eval_time: 4m
        expr: 'count by (severity) (ALERTS{alertname="NoFailureToleratedForLong",alertstate="firing"})'
        exp_samples: []
      - eval_time: 7m
        expr: 'count by (severity) (ALERTS{alertname="NoFailureToleratedForLong",alertstate="firing"})'
        exp_samples: [{labels: '{severity="page"}', value: 1}]
      - eval_time: 10m
        expr: 'count by (severity) (ALERTS{alertname="NoFailureToleratedForLong",alertstate="firing"})'
        exp_samples: []

  # Three shrinks at 2 minutes, and their expansions at 12. The other node has a shrink with an expansion soon after it.
  - name: Replicas leave the ISR and stay away
    interval: 10s
    input_series:
      - {series: 'kafka_server_replicamanager_isrshrinks_total{job="kafka",instance="127.0.0.1:9404",node="1"}', values: '1x11 4x120'}
      - {series: 'kafka_server_replicamanager_isrexpands_total{job="kafka",instance="127.0.0.1:9404",node="1"}', values: '1x71 4x60'}
      - {series: 'kafka_server_replicamanager_isrshrinks_total{job="kafka",instance="127.0.0.1:9405",node="2"}', values: '0x11 1x120'}
      - {series: 'kafka_server_replicamanager_isrexpands_total{job="kafka",instance="127.0.0.1:9405",node="2"}', values: '0x17 1x114'}
    promql_expr_test:
      - eval_time: 100s
        expr: 'count by (severity) (ALERTS{alertname="IsrShrinksWithoutExpanding",alertstate="firing"})'
        exp_samples: []
      - eval_time: 9m
        expr: 'count by (severity) (ALERTS{alertname="IsrShrinksWithoutExpanding",alertstate="firing"})'
        exp_samples: [{labels: '{severity="warn"}', value: 1}]
      - eval_time: 14m
        expr: 'count by (severity) (ALERTS{alertname="IsrShrinksWithoutExpanding",alertstate="firing"})'
        exp_samples: []

  # 20,000 messages behind from 1 to 4 minutes.
  - name: A follower is behind
    interval: 10s
    input_series:
      - {series: 'kafka_server_replicafetchermanager_maxlag{job="kafka",instance="127.0.0.1:9404",node="1",clientId="Replica"}', values: '0x60'}
      - {series: 'kafka_server_replicafetchermanager_maxlag{job="kafka",instance="127.0.0.1:9405",node="2",clientId="Replica"}', values: '100x5 20000x17 0x30'}
      - {series: 'kafka_server_replicafetchermanager_maxlag{job="kafka",instance="127.0.0.1:9406",node="3",clientId="Replica"}', values: '100x5 20000x17 0x30'}
    promql_expr_test:
      - eval_time: 50s
        expr: 'count by (severity) (ALERTS{alertname="ReplicaLag",alertstate="firing"})'
        exp_samples: []
      - eval_time: 3m
        expr: 'count by (severity) (ALERTS{alertname="ReplicaLag",alertstate="firing"})'
        exp_samples: [{labels: '{severity="warn"}', value: 2}]
      - eval_time: 6m
        expr: 'count by (severity) (ALERTS{alertname="ReplicaLag",alertstate="firing"})'
        exp_samples: []

  # Eight epochs within two minutes.
  - name: Controllers lose each other
    interval: 10s
    input_series:
      - {series: 'kafka_server_raftmetrics_current_epoch{job="kafka",instance="127.0.0.1:9404",node="1"}', values: '4x5 5+1x7 12x60'}
    promql_expr_test:
      - eval_time: 50s
        expr: 'count by (severity) (ALERTS{alertname="ControllerElections",alertstate="firing"})'
        exp_samples: []
      - eval_time: 150s
        expr: 'count by (severity) (ALERTS{alertname="ControllerElections",alertstate="firing"})'
        exp_samples: [{labels: '{severity="warn"}', value: 1}]
      - eval_time: 10m
        expr: 'count by (severity) (ALERTS{alertname="ControllerElections",alertstate="firing"})'
        exp_samples: []

  # The directory is offline from 20 s to 60 s.
  - name: A log directory fails
    interval: 1s
    input_series:
      - {series: 'kafka_log_logmanager_offlinelogdirectorycount{job="kafka",instance="127.0.0.1:9404",node="1"}', values: '0x100'}
      - {series: 'kafka_log_logmanager_offlinelogdirectorycount{job="kafka",instance="127.0.0.1:9405",node="2"}', values: '0x19 1x39 0x40'}
      - {series: 'kafka_log_logmanager_offlinelogdirectorycount{job="kafka",instance="127.0.0.1:9406",node="3"}', values: '0x100'}
    promql_expr_test:
      - eval_time: 25s
        expr: 'count by (severity) (ALERTS{alertname="LogDirectoryOffline",alertstate="firing"})'
        exp_samples: []
      - eval_time: 45s
        expr: 'count by (severity) (ALERTS{alertname="LogDirectoryOffline",alertstate="firing"})'
        exp_samples: [{labels: '{severity="warn"}', value: 1}]
      - eval_time: 90s
        expr: 'count by (severity) (ALERTS{alertname="LogDirectoryOffline",alertstate="firing"})'
        exp_samples: []

  # Handlers are idle for 0.25 of the time from 1 minute on, 0.1 from 4, 0.9 from 7. The network threads are the same.
  # The broker has one metric for both pools.
  - name: A node is busy
    interval: 10s
    input_series:
      - {series: 'kafka_server_kafkarequesthandlerpool_requesthandleravgidle_percent{job="kafka",instance="127.0.0.1:9404",node="1"}', values: '0.9x5 0.25x17 0.1x17 0.9x20'}
      - {series: 'kafka_network_socketserver_networkprocessoravgidle_percent{job="kafka",instance="127.0.0.1:9404",node="1"}', values: '0.9x5 0.25x17 0.1x17 0.9x20'}
    promql_expr_test:
      - eval_time: 50s
        expr: 'count by (severity) (ALERTS{alertname="RequestHandlersBusy",alertstate="firing"})'
        exp_samples: []
      - eval_time: 3m
        expr: 'count by (severity) (ALERTS{alertname="RequestHandlersBusy",alertstate="firing"})'
        exp_samples: [{labels: '{severity="warn"}', value: 1}]
      - eval_time: 3m
        expr: 'count by (severity) (ALERTS{alertname="RequestHandlersExhausted",alertstate="firing"})'
        exp_samples: []
      - eval_time: 6m
        expr: 'count by (severity) (ALERTS{alertname="RequestHandlersExhausted",alertstate="firing"})'
        exp_samples: [{labels: '{severity="page"}', value: 1}]
      - eval_time: 9m
        expr: 'count by (severity) (ALERTS{alertname="RequestHandlersExhausted",alertstate="firing"})'
        exp_samples: []
      - eval_time: 9m
        expr: 'count by (severity) (ALERTS{alertname="RequestHandlersBusy",alertstate="firing"})'
        exp_samples: []
      - eval_time: 50s
        expr: 'count by (severity) (ALERTS{alertname="NetworkThreadsBusy",alertstate="firing"})'
        exp_samples: []
      - eval_time: 3m
        expr: 'count by (severity) (ALERTS{alertname="NetworkThreadsBusy",alertstate="firing"})'
        exp_samples: [{labels: '{severity="warn"}', value: 1}]
      - eval_time: 9m
        expr: 'count by (severity) (ALERTS{alertname="NetworkThreadsBusy",alertstate="firing"})'
        exp_samples: []

  # On node 1 the broker's pool is that busy and the controller's is idle. On node 2 it is the other way round. The mean
  # of both is always above half.
  - name: One of a node's two pools is busy
    interval: 10s
    input_series:
      - {series: 'kafka_server_kafkarequesthandlerpool_brokerrequesthandleravgidle_percent{job="kafka",instance="127.0.0.1:9404",node="1"}', values: '0.9x5 0.25x17 0.1x17 0.9x20'}
      - {series: 'kafka_server_kafkarequesthandlerpool_controllerrequesthandleravgidle_percent{job="kafka",instance="127.0.0.1:9404",node="1"}', values: '1x62'}
      - {series: 'kafka_server_kafkarequesthandlerpool_requesthandleravgidle_percent{job="kafka",instance="127.0.0.1:9404",node="1"}', values: '0.95x5 0.62x17 0.55x17 0.95x20'}
      - {series: 'kafka_server_kafkarequesthandlerpool_brokerrequesthandleravgidle_percent{job="kafka",instance="127.0.0.1:9405",node="2"}', values: '1x62'}
      - {series: 'kafka_server_kafkarequesthandlerpool_controllerrequesthandleravgidle_percent{job="kafka",instance="127.0.0.1:9405",node="2"}', values: '0.9x5 0.25x17 0.1x17 0.9x20'}
      - {series: 'kafka_server_kafkarequesthandlerpool_requesthandleravgidle_percent{job="kafka",instance="127.0.0.1:9405",node="2"}', values: '0.95x5 0.62x17 0.55x17 0.95x20'}
      - {series: 'kafka_server_kafkarequesthandlerpool_brokerrequesthandleravgidle_percent{job="kafka",instance="127.0.0.1:9406",node="3"}', values: '0.9x62'}
      - {series: 'kafka_server_kafkarequesthandlerpool_controllerrequesthandleravgidle_percent{job="kafka",instance="127.0.0.1:9406",node="3"}', values: '0.9x62'}
      - {series: 'kafka_server_kafkarequesthandlerpool_requesthandleravgidle_percent{job="kafka",instance="127.0.0.1:9406",node="3"}', values: '0.9x62'}
    promql_expr_test:
      - eval_time: 50s
        expr: 'count by (severity) (ALERTS{alertname="RequestHandlersBusy",alertstate="firing"})'
        exp_samples: []
      - eval_time: 3m
        expr: 'count by (node, severity) (ALERTS{alertname="RequestHandlersBusy",alertstate="firing"})'
        exp_samples: [{labels: '{node="1",severity="warn"}', value: 1}, {labels: '{node="2",severity="warn"}', value: 1}]
      - eval_time: 3m
        expr: 'count by (severity) (ALERTS{alertname="RequestHandlersExhausted",alertstate="firing"})'
        exp_samples: []
      - eval_time: 6m
        expr: 'count by (severity) (ALERTS{alertname="RequestHandlersExhausted",alertstate="firing"})'
        exp_samples: [{labels: '{severity="page"}', value: 2}]
      - eval_time: 9m
        expr: 'count by (severity) (ALERTS{alertname="RequestHandlersBusy",alertstate="firing"})'
        exp_samples: []
      - eval_time: 9m
        expr: 'count by (severity) (ALERTS{alertname="RequestHandlersExhausted",alertstate="firing"})'
        exp_samples: []

  # 900 of 1000 are used from 1 to 4 minutes.
  - name: File descriptors run out
    interval: 10s
    input_series:
      - {series: 'process_max_fds{job="kafka",instance="127.0.0.1:9404",node="1"}', values: '1000x60'}
      - {series: 'process_open_fds{job="kafka",instance="127.0.0.1:9404",node="1"}', values: '100x5 900x17 100x30'}
    promql_expr_test:
      - eval_time: 50s
        expr: 'count by (severity) (ALERTS{alertname="FileDescriptors",alertstate="firing"})'
        exp_samples: []
      - eval_time: 3m
        expr: 'count by (severity) (ALERTS{alertname="FileDescriptors",alertstate="firing"})'
        exp_samples: [{labels: '{severity="warn"}', value: 1}]
      - eval_time: 6m
        expr: 'count by (severity) (ALERTS{alertname="FileDescriptors",alertstate="firing"})'
        exp_samples: []

  # One group rebalances from 1 to 8 minutes.
  - name: A group does not settle
    interval: 10s
    input_series:
      - {series: 'kafka_coordinator_group_groupmetadatamanager_numgroupspreparingrebalance{job="kafka",instance="127.0.0.1:9404",node="1"}', values: '0x5 1x41 0x20'}
      - {series: 'kafka_coordinator_group_groupmetadatamanager_numgroupspreparingrebalance{job="kafka",instance="127.0.0.1:9405",node="2"}', values: '0x67'}
      - {series: 'kafka_coordinator_group_groupmetadatamanager_numgroupspreparingrebalance{job="kafka",instance="127.0.0.1:9406",node="3"}', values: '0x67'}
    promql_expr_test:
      - eval_time: 5m
        expr: 'count by (severity) (ALERTS{alertname="GroupsKeepRebalancing",alertstate="firing"})'
        exp_samples: []
      - eval_time: 7m
        expr: 'count by (severity) (ALERTS{alertname="GroupsKeepRebalancing",alertstate="firing"})'
        exp_samples: [{labels: '{severity="warn"}', value: 1}]
      - eval_time: 10m
        expr: 'count by (severity) (ALERTS{alertname="GroupsKeepRebalancing",alertstate="firing"})'
        exp_samples: []

  # One group is up to 2 minutes behind, from 1 to 4 minutes, and the dashboard restarts at 130 s. A second one is only
  # seconds behind, which causes no alert.
  - name: A group falls behind and catches up
    interval: 10s
    input_series:
      - {series: 'streamsocial_consumergroup_lag_seconds{job="streamsocial",consumergroup="analytics"}', values: '1x5 120x6 stale _ 120x8 1x20'}
      - {series: 'streamsocial_consumergroup_lag_seconds{job="streamsocial",consumergroup="search"}', values: '9x43'}
    promql_expr_test:
      - eval_time: 90s
        expr: 'count by (severity) (ALERTS{alertname="ConsumerGroupBehind",alertstate="firing"})'
        exp_samples: []
      - eval_time: 150s
        expr: 'count by (consumergroup, severity) (ALERTS{alertname="ConsumerGroupBehind",alertstate="firing"})'
        exp_samples: [{labels: '{consumergroup="analytics",severity="warn"}', value: 1}]
      - eval_time: 5m
        expr: 'count by (severity) (ALERTS{alertname="ConsumerGroupBehind",alertstate="firing"})'
        exp_samples: []

  # A group is stuck from 30 to 150 s. The dashboard is down from 90 to 100 s, and has no verdict until 120 s.
  - name: A group is stuck while the dashboard restarts
    interval: 5s
    input_series:
      - {series: 'streamsocial_consumergroup_stuck_offset{job="streamsocial",consumergroup="billing",topic="orders",partition="3"}', values: '_x6 5160000x11 stale _x5 5160000x5 stale'}
      - {series: 'streamsocial_consumergroup_progress{job="streamsocial",consumergroup="billing",progress="OK"}', values: '1x5 0x11 stale _ 0x9 1x10'}
      - {series: 'streamsocial_consumergroup_progress{job="streamsocial",consumergroup="billing",progress="STALLED"}', values: '0x5 1x11 stale _ 0x3 1x5 0x10'}
      - {series: 'streamsocial_consumergroup_progress{job="streamsocial",consumergroup="billing",progress="UNKNOWN"}', values: '0x17 stale _ 1x3 0x16'}
    alert_rule_test:
      - eval_time: 80s
        alertname: ConsumerGroupStuck
        exp_alerts:
          - exp_labels: {consumergroup: billing, topic: orders, partition: '3', severity: warn}
            exp_annotations:
              summary: Group billing is stuck in orders-3 at offset 5160000
              description: >-
                streamsocial groups describe shows the partition's member. If there is one, read its log: it may hang,
                or fail at this record. Otherwise start the group's consumers, or delete the group if nobody needs it.
    promql_expr_test:
      - eval_time: 50s
        expr: 'count by (consumergroup) (ALERTS{alertname="ConsumerGroupStuck",alertstate="firing"})'
        exp_samples: []
      - eval_time: 95s
        expr: 'count by (consumergroup) (ALERTS{alertname="ConsumerGroupStuck",alertstate="firing"})'
        exp_samples: [{labels: '{consumergroup="billing"}', value: 1}]
      - eval_time: 115s
        expr: 'count by (consumergroup) (ALERTS{alertname="ConsumerGroupStuck",alertstate="firing"})'
        exp_samples: [{labels: '{consumergroup="billing"}', value: 1}]
      - eval_time: 135s
        expr: 'count by (consumergroup) (ALERTS{alertname="ConsumerGroupStuck",alertstate="firing"})'
        exp_samples: [{labels: '{consumergroup="billing"}', value: 1}]
      - eval_time: 165s
        expr: 'count by (consumergroup) (ALERTS{alertname="ConsumerGroupStuck",alertstate="firing"})'
        exp_samples: []

  # The monitor ends at 20 s and returns at 140 s.
  - name: The monitor does not answer
    interval: 10s
    input_series:
      - {series: 'up{job="streamsocial",instance="127.0.0.1:8080"}', values: '1x1 0x11 1x10'}
      - {series: 'streamsocial_monitor_last_round_timestamp_seconds{job="streamsocial",instance="127.0.0.1:8080"}', values: '0 10 _x12 140+10x9'}
    promql_expr_test:
      - eval_time: 30s
        expr: 'count by (severity) (ALERTS{alertname="MonitorBlind",alertstate="firing"})'
        exp_samples: []
      - eval_time: 70s
        expr: 'count by (severity) (ALERTS{alertname="MonitorBlind",alertstate="firing"})'
        exp_samples: [{labels: '{severity="warn"}', value: 1}]
      - eval_time: 160s
        expr: 'count by (severity) (ALERTS{alertname="MonitorBlind",alertstate="firing"})'
        exp_samples: []

  # The gateway restarts at 10 s, which causes no alert. From 30 to 60 s it is frozen.
  - name: A gateway does not answer
    interval: 5s
    input_series:
      - {series: 'streamsocial_gateway_up{job="streamsocial",gateway="http://a"}', values: '1 1 0 1 1 1 0x5 1x5'}
      - {series: 'up{job="gateway",instance="b"}', values: '1x5 0x5 1x5'}
    promql_expr_test:
      - eval_time: 15s
        expr: 'count by (job, severity) (ALERTS{alertname="GatewayDown",alertstate="firing"})'
        exp_samples: []
      - eval_time: 50s
        expr: 'count by (job, severity) (ALERTS{alertname="GatewayDown",alertstate="firing"})'
        exp_samples: [{labels: '{job="streamsocial",severity="page"}', value: 1}, {labels: '{job="gateway",severity="page"}', value: 1}]
      - eval_time: 70s
        expr: 'count by (job, severity) (ALERTS{alertname="GatewayDown",alertstate="firing"})'
        exp_samples: []

  # The brokers store no probe from 30 to 60 s.
  - name: Writes through a gateway fail
    interval: 5s
    input_series:
      - {series: 'streamsocial_gateway_ready{job="streamsocial",gateway="http://a"}', values: '1x5 0x5 1x5'}
      - {series: 'streamsocial_gateway_ready{job="streamsocial",gateway="http://standby"}', values: '0x17'}
      - {series: 'streamsocial_gateway_standby{job="streamsocial",gateway="http://standby"}', values: '1x17'}
    promql_expr_test:
      - eval_time: 35s
        expr: 'count by (severity) (ALERTS{alertname="WritesFailing",alertstate="firing"})'
        exp_samples: []
      - eval_time: 50s
        expr: 'count by (severity) (ALERTS{alertname="WritesFailing",alertstate="firing"})'
        exp_samples: [{labels: '{severity="page"}', value: 1}]
      - eval_time: 70s
        expr: 'count by (severity) (ALERTS{alertname="WritesFailing",alertstate="firing"})'
        exp_samples: []

  # It begins at 0 s and ends after 60 s.
  - name: A transaction holds readers back
    interval: 5s
    input_series:
      - {series: 'streamsocial_transaction_open_seconds{job="streamsocial",transactional_id="billing",topic="posts",partition="2"}', values: '0+5x12 stale'}
    promql_expr_test:
      - eval_time: 30s
        expr: 'count by (transactional_id, severity) (ALERTS{alertname="LongTransaction",alertstate="firing"})'
        exp_samples: []
      - eval_time: 55s
        expr: 'count by (transactional_id, severity) (ALERTS{alertname="LongTransaction",alertstate="firing"})'
        exp_samples: [{labels: '{transactional_id="billing",severity="warn"}', value: 1}]
      - eval_time: 75s
        expr: 'count by (transactional_id, severity) (ALERTS{alertname="LongTransaction",alertstate="firing"})'
        exp_samples: []

  # An operator aborts it after a minute.
  - name: A transaction hangs
    interval: 5s
    input_series:
      - {series: 'kafka_server_replicamanager_partitionswithlatetransactionscount{job="kafka",instance="127.0.0.1:9404",node="1"}', values: '1x12 0x5'}
    promql_expr_test:
      - eval_time: 20s
        expr: 'count by (severity) (ALERTS{alertname="HangingTransaction",alertstate="firing"})'
        exp_samples: []
      - eval_time: 50s
        expr: 'count by (severity) (ALERTS{alertname="HangingTransaction",alertstate="firing"})'
        exp_samples: [{labels: '{severity="page"}', value: 1}]
      - eval_time: 75s
        expr: 'count by (severity) (ALERTS{alertname="HangingTransaction",alertstate="firing"})'
        exp_samples: []

  - name: A disk is slow for a minute, and then nobody writes
    interval: 5s
    input_series:
      - series: 'streamsocial_awaited_sync_seconds{job="kafka",instance="127.0.0.1:9404",quantile="0.50"}'
        values: '0.25x12 NaN NaN NaN NaN'
    promql_expr_test:
      - eval_time: 20s
        expr: 'count by (severity) (ALERTS{alertname="SyncsSlow",alertstate="firing"})'
        exp_samples: []
      - eval_time: 50s
        expr: 'count by (severity) (ALERTS{alertname="SyncsSlow",alertstate="firing"})'
        exp_samples: [{labels: '{severity="warn"}', value: 1}]
      - eval_time: 75s
        expr: 'count by (severity) (ALERTS{alertname="SyncsSlow",alertstate="firing"})'
        exp_samples: []

  - name: A certificate with 29 days left is replaced by one with 31
    interval: 5s
    input_series:
      - series: 'streamsocial_certificate_expiry_timestamp_seconds{job="kafka",instance="127.0.0.1:9404",listener="NODES"}'
        values: '2505600x12 2678400x5'
    promql_expr_test:
      - eval_time: 20s
        expr: 'count by (listener, severity) (ALERTS{alertname="CertificateExpiring",alertstate="firing"})'
        exp_samples: []
      - eval_time: 50s
        expr: 'count by (listener, severity) (ALERTS{alertname="CertificateExpiring",alertstate="firing"})'
        exp_samples: [{labels: '{listener="NODES",severity="warn"}', value: 1}]
      - eval_time: 75s
        expr: 'count by (listener, severity) (ALERTS{alertname="CertificateExpiring",alertstate="firing"})'
        exp_samples: []

  - name: A mirror stops for a minute
    interval: 5s
    input_series:
      - {series: 'streamsocial_mirror_troubles{job="kafka",instance="127.0.0.1:9404",mirror="east"}', values: '1x12 0x5'}
    promql_expr_test:
      - eval_time: 20s
        expr: 'count by (mirror, severity) (ALERTS{alertname="MirrorStopped",alertstate="firing"})'
        exp_samples: []
      - eval_time: 50s
        expr: 'count by (mirror, severity) (ALERTS{alertname="MirrorStopped",alertstate="firing"})'
        exp_samples: [{labels: '{mirror="east",severity="warn"}', value: 1}]
      - eval_time: 75s
        expr: 'count by (mirror, severity) (ALERTS{alertname="MirrorStopped",alertstate="firing"})'
        exp_samples: []

  - name: A mirror is behind for a minute
    interval: 5s
    input_series:
      - {series: 'streamsocial_mirror_lag_seconds{job="kafka",instance="127.0.0.1:9404",mirror="east"}', values: '60x12 0x5'}
    promql_expr_test:
      - eval_time: 20s
        expr: 'count by (mirror, severity) (ALERTS{alertname="MirrorBehind",alertstate="firing"})'
        exp_samples: []
      - eval_time: 50s
        expr: 'count by (mirror, severity) (ALERTS{alertname="MirrorBehind",alertstate="firing"})'
        exp_samples: [{labels: '{mirror="east",severity="warn"}', value: 1}]
      - eval_time: 75s
        expr: 'count by (mirror, severity) (ALERTS{alertname="MirrorBehind",alertstate="firing"})'
        exp_samples: []

  - name: Records are lost, and an operator acknowledges it
    interval: 5s
    input_series:
      - {series: 'streamsocial_data_loss_ranges{job="kafka",instance="127.0.0.1:9404"}', values: '0x3 1x5 0x5'}
    promql_expr_test:
      - eval_time: 10s
        expr: 'count by (severity) (ALERTS{alertname="DataLoss",alertstate="firing"})'
        exp_samples: []
      - eval_time: 35s
        expr: 'count by (severity) (ALERTS{alertname="DataLoss",alertstate="firing"})'
        exp_samples: [{labels: '{severity="page"}', value: 1}]
      - eval_time: 70s
        expr: 'count by (severity) (ALERTS{alertname="DataLoss",alertstate="firing"})'
        exp_samples: []

  - name: The bucket fails for a minute
    interval: 5s
    input_series:
      - {series: 'streamsocial_bucket_problems{job="kafka",instance="127.0.0.1:9404"}', values: '2x12 0x5'}
    promql_expr_test:
      - eval_time: 20s
        expr: 'count by (severity) (ALERTS{alertname="BucketFailing",alertstate="firing"})'
        exp_samples: []
      - eval_time: 50s
        expr: 'count by (severity) (ALERTS{alertname="BucketFailing",alertstate="firing"})'
        exp_samples: [{labels: '{severity="warn"}', value: 1}]
      - eval_time: 75s
        expr: 'count by (severity) (ALERTS{alertname="BucketFailing",alertstate="firing"})'
        exp_samples: []

  - name: One broker lacks the bucket for a minute
    interval: 5s
    input_series:
      - {series: 'kafka_server_replicamanager_atminisrpartitioncount{job="kafka",instance="127.0.0.1:9404"}', values: '0x18'}
      - {series: 'kafka_server_replicamanager_atminisrpartitioncount{job="kafka",instance="127.0.0.1:9405"}', values: '0x18'}
      - {series: 'streamsocial_bucket_problems{job="kafka",instance="127.0.0.1:9404"}', values: '0x18'}
      - {series: 'streamsocial_bucket_problems{job="kafka",instance="127.0.0.1:9405"}', values: '_x12 0x6'}
    promql_expr_test:
      - eval_time: 50s
        expr: 'count by (severity) (ALERTS{alertname="BucketFailing",alertstate="firing"})'
        exp_samples: [{labels: '{severity="warn"}', value: 1}]
      - eval_time: 75s
        expr: 'count by (severity) (ALERTS{alertname="BucketFailing",alertstate="firing"})'
        exp_samples: []

  # One consumer stands still from 30 to 60 s.
  - name: The results of a consumer are stale
    interval: 5s
    input_series:
      - {series: 'streamsocial_results_stale{job="streamsocial",group="timeline"}', values: '0x5 1x5 0x5'}
      - {series: 'streamsocial_results_stale{job="streamsocial",group="analytics"}', values: '0x17'}
    promql_expr_test:
      - eval_time: 35s
        expr: 'count by (group, severity) (ALERTS{alertname="ResultsStale",alertstate="firing"})'
        exp_samples: []
      - eval_time: 50s
        expr: 'count by (group, severity) (ALERTS{alertname="ResultsStale",alertstate="firing"})'
        exp_samples: [{labels: '{group="timeline",severity="page"}', value: 1}]
      - eval_time: 70s
        expr: 'count by (group, severity) (ALERTS{alertname="ResultsStale",alertstate="firing"})'
        exp_samples: []

  # A deletion is 28 days old from 30 s on, although no erasure has begun. It is erased at 60 s.
  - name: An erasure is overdue
    interval: 5s
    input_series:
      - {series: 'streamsocial_erasure_pending_seconds{job="gateway"}', values: '2246400x5 2419200x5 0x10'}
      - {series: 'streamsocial_erasure_in_use{job="gateway"}', values: '0x11 1x10'}
    promql_expr_test:
      - eval_time: 25s
        expr: 'count by (severity) (ALERTS{alertname="ErasureOverdue",alertstate="firing"})'
        exp_samples: []
      - eval_time: 50s
        expr: 'count by (severity) (ALERTS{alertname="ErasureOverdue",alertstate="firing"})'
        exp_samples: [{labels: '{severity="warn"}', value: 1}]
      - eval_time: 90s
        expr: 'count by (severity) (ALERTS{alertname="ErasureOverdue",alertstate="firing"})'
        exp_samples: []

  # Four records were set aside long ago, which causes no alert. Two more follow at 30 s.
  - name: Events are set aside
    interval: 5s
    input_series:
      - {series: 'streamsocial_consumer_set_aside_total{job="streamsocial",consumergroup="timeline"}', values: '4x5 6x80'}
    promql_expr_test:
      - eval_time: 25s
        expr: 'count by (severity) (ALERTS{alertname="EventsSetAside",alertstate="firing"})'
        exp_samples: []
      - eval_time: 50s
        expr: 'count by (severity) (ALERTS{alertname="EventsSetAside",alertstate="firing"})'
        exp_samples: [{labels: '{severity="warn"}', value: 1}]
      - eval_time: 6m
        expr: 'count by (severity) (ALERTS{alertname="EventsSetAside",alertstate="firing"})'
        exp_samples: []

  # At 30 s retention overtakes a group without workers, which is deleted at 2 min.
  - name: Retention overtakes share groups
    interval: 5s
    input_series:
      - {series: 'streamsocial_share_overtaken_records{job="streamsocial",group="idle"}', values: '0x5 9x17 stale'}
    promql_expr_test:
      - eval_time: 25s
        expr: 'count by (group) (ALERTS{alertname="RecordsDeletedUnfinished",alertstate="firing"})'
        exp_samples: []
      - eval_time: 50s
        expr: 'count by (group) (ALERTS{alertname="RecordsDeletedUnfinished",alertstate="firing"})'
        exp_samples: [{labels: '{group="idle"}', value: 1}]
      - eval_time: 6m
        expr: 'count by (group) (ALERTS{alertname="RecordsDeletedUnfinished",alertstate="firing"})'
        exp_samples: []

  # The losses are acknowledged at 7 min.
  - name: Share groups lose records
    interval: 5s
    input_series:
      - {series: 'streamsocial_share_loss_records{job="kafka",group="mail",cause="dropped"}', values: '2x83 stale'}
      - {series: 'streamsocial_share_loss_records{job="kafka",group="slow",cause="expired"}', values: '9x83 stale'}
    promql_expr_test:
      - eval_time: 6m
        expr: 'count by (group) (ALERTS{alertname="RecordsGivenUp",alertstate="firing"})'
        exp_samples: [{labels: '{group="mail"}', value: 1}]
      - eval_time: 6m
        expr: 'count by (group) (ALERTS{alertname="RecordsDeletedUnfinished",alertstate="firing"})'
        exp_samples: [{labels: '{group="slow"}', value: 1}]
      - eval_time: 8m
        expr: 'count by (group) (ALERTS{alertname="RecordsGivenUp",alertstate="firing"})'
        exp_samples: []
      - eval_time: 8m
        expr: 'count by (group) (ALERTS{alertname="RecordsDeletedUnfinished",alertstate="firing"})'
        exp_samples: []

  # The topic for dead letters has no leader for a minute.
  - name: Dead letters cannot be written
    interval: 5s
    input_series:
      - {series: 'streamsocial_share_dead_letters_failing{job="kafka",group="mail",reason="dlq.mail-0 has no leader"}', values: '1x12 stale'}
    promql_expr_test:
      - eval_time: 20s
        expr: 'count by (reason) (ALERTS{alertname="DeadLettersFailing",alertstate="firing"})'
        exp_samples: []
      - eval_time: 50s
        expr: 'count by (reason) (ALERTS{alertname="DeadLettersFailing",alertstate="firing"})'
        exp_samples: [{labels: '{reason="dlq.mail-0 has no leader"}', value: 1}]
      - eval_time: 80s
        expr: 'count by (reason) (ALERTS{alertname="DeadLettersFailing",alertstate="firing"})'
        exp_samples: []
