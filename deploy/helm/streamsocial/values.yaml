# docs/guides/kubernetes.md explains these values.

# As a dependency, the chart also takes `enabled`, for the `condition` in your Chart.yaml.

# The beginning of all objects' names. Empty: the release's name.
nameOverride: ""
clusterDomain: cluster.local
# Empty: made from the namespace and the name. Two clusters that mirror each other need different ids.
clusterId: ""
# For all services. Empty: the first family of Kubernetes, be it IPv4 or IPv6. PreferDualStack gives both.
ipFamilyPolicy: ""
ipFamilies: []

image:
  repository: streamsocial
  # Empty: the chart's appVersion.
  tag: ""
  pullPolicy: IfNotPresent
  # The names of secrets.
  pullSecrets: []

brokers:
  # Change it with `helm upgrade`. New brokers get their share, and those that go are drained first.
  replicas: 3
  # So many of the first brokers are also the voters. It cannot be changed later.
  controllers: 3
  # Syncs a record to disk before it is acknowledged. If false, a power cut of all its copies can lose it.
  # log.flush.interval.messages in `settings` overrides it.
  sync: true
  # Further lines for server.properties, such as `log.retention.hours: 24`.
  settings: {}
  # A new broker waits so long before it joins, until name servers and load balancers know it.
  joinDelaySeconds: 30
  # A change needs the steps under "Expand volumes" in the guide.
  storage:
    size: 20Gi
    # Empty: the default class.
    className: ""
  # Set no limit for the processor: a broker that is held up for 1.25 s counts as dead.
  resources:
    requests: {cpu: 100m, memory: 256Mi}
  # Never two brokers on one machine. If false, they are only spread where that is possible.
  onePerMachine: false
  # Lets a drain of Kubernetes' machines evict only one broker at a time, and only while all others are in sync.
  disruptionBudget: true
  # Refuses `kubectl scale`, which would stop brokers without draining them, and rollbacks to revoked passwords.
  # These policies belong to no namespace.
  guardScale: true
  # For files and variables that `settings` names.
  env: []
  volumes: []
  volumeMounts: []
  # An existing account for the brokers, for example one with a cloud identity for the bucket.
  serviceAccountName: ""
  # These add to those in `pods`, or take their place.
  nodeSelector: {}
  tolerations: []
  priorityClassName: ""

# Spreads the brokers over the values of this label of Kubernetes' machines, and each partition over these racks.
racks:
  enabled: false
  label: topology.kubernetes.io/zone
  # The voters must be in different racks, and the other brokers are spread if possible. If false, all brokers must be
  # spread evenly, whichever of them vote.
  spreadVoters: true

tls:
  # A secret with tls.crt and tls.key, for *.NAMESPACE.svc.cluster.local. Without it, there is no encryption.
  # Once it was set, only an explicit `secretName: ""` turns TLS off.
  # secretName: kafka-certificate

  # The entry of that secret with the authority. Empty: the authorities of the system.
  authorityKey: ca.crt

# Clients log in with SCRAM-SHA-512, and need rights. The user `admin` may do everything.
logins:
  # If false, whoever reaches the brokers can read and delete everything.
  enabled: true

# Who besides the release's own pods may connect to the brokers. Both lists have the form of a NetworkPolicy's `from`.
networkPolicy:
  enabled: true
  # Port 9092. Empty: everybody if logins are enabled, and otherwise the pods of this namespace.
  clients: []
  # Port 9404, which has no authentication, and shows the names of topics and groups.
  metrics:
    - namespaceSelector: {}
      podSelector: {matchLabels: {app.kubernetes.io/name: prometheus}}

# A secret of your own with admin-password, node-password, dashboard-token and token-key. Empty: the chart makes one.
existingSecret: ""

# A service for each broker, for clients outside of Kubernetes. {id} stands for the broker's number.
external:
  enabled: false
  # NodePort or LoadBalancer.
  type: NodePort
  # What clients are told, such as kafka-{id}.example.com. Empty, with NodePort: the address of the broker's machine.
  host: ""
  # With NodePort, broker 0 has this port, and the others the next ones. A LoadBalancer has port 9094.
  firstNodePort: 30092
  annotations: {}
  # A secret with another certificate for these clients.
  tlsSecretName: ""
  allowWithoutLogins: false

dashboard:
  enabled: true
  # The host names of your ingress.
  hosts: []
  # Further options of `streamsocial dashboard`.
  args: []
  resources:
    requests: {cpu: 50m, memory: 128Mi}
  # For files and variables that `args` needs.
  env: []
  volumes: []
  volumeMounts: []
  # These add to those in `pods`, or take their place.
  nodeSelector: {}
  tolerations: []
  priorityClassName: ""

platform:
  enabled: false
  replicas: 2
  # A secret with PostgreSQL's address: postgresql://USER:PASSWORD@HOST/DATABASE.
  database:
    secretName: ""
    key: uri
  hosts: []
  # Your app's webhook for notifications, and the Secret whose key has the `whsec_...` that signs them.
  notifications:
    url: ""
    secretName: ""
    key: secret
  # Further options of `streamsocial platform`, such as --no-erase, which keeps deleted posts in the log.
  args: []
  resources:
    requests: {cpu: 100m, memory: 512Mi}
  # For files and variables that `args` needs.
  env: []
  volumes: []
  volumeMounts: []
  # These add to those in `pods`, or take their place.
  nodeSelector: {}
  tolerations: []
  priorityClassName: ""

# PodMonitors for Prometheus's operator.
monitor:
  enabled: false
  interval: 15s
  labels: {}

# For all pods.
pods:
  labels: {}
  annotations: {}
  nodeSelector: {}
  tolerations: []
  priorityClassName: ""
  # Any numbers will do. OpenShift chooses the three itself; set them to "" there.
  securityContext:
    runAsUser: 999
    runAsGroup: 999
    fsGroup: 999
    fsGroupChangePolicy: OnRootMismatch
    runAsNonRoot: true
    seccompProfile: {type: RuntimeDefault}
