"""The benchmarks of `scripts/benchmark`, on the harness in Integration/support.

Each is a module with `add_options(parser)`, `measure(options, report)`, and `TINY`: the defaults of `--tiny`.
"""

# For each name: its module, and what it measures.
BENCHMARKS = {
    "one-broker": ("one_broker", "CPU time, latency and throughput of one broker beside a warm Apache Kafka"),
    "compare": ("compare", "start, memory, latency and throughput of three brokers, or of two builds"),
    "failover": ("failover", "the recovery from a killed broker, beside Apache Kafka"),
    "silent-broker": ("silent_broker", "how long clients wait for a frozen broker"),
    "partitions": ("partitions", "the recovery with thousands of partitions"),
    "transactions": ("transactions", "small transactions, and a killed coordinator"),
    "groups": ("groups", "how long a new member of a large group waits"),
    "queues": ("queues", "a share group's speed and cost, and a killed leader, beside Apache Kafka"),
    "growth": ("growth", "fifty brokers, moves of replicas, and reads of old records"),
    "mirror": ("mirror", "a mirror's lag and speed, a switch and a promotion"),
    "bucket": ("bucket", "the cost of a bucket, reads from it, and what a new broker copies"),
    "monitor": ("monitor", "the cost of the dashboard"),
    "gateway": ("gateway", "the gateway's CPU time for an event"),
    "sinks": ("sinks", "the consumers' CPU time for an event, without a cluster"),
    "builds": ("builds", "the CPU time of the platform's consumers and reads, beside another build"),
    "reads": ("reads", "the CPU time of posts for you, people to follow and trends, at two sizes"),
    "posts": ("posts", "the quality of the posts for you"),
    "latency": ("latency", "how long the platform's users wait under load"),
    "million": ("million", "the platform with a million users: costs, the highest rate, and a killed broker"),
    "notifications": ("notifications", "one step of `million`: the delay of the webhook"),
    "scale": ("scale", "one step of `million`: an event's bytes and CPU time in each part"),
    "database": ("database", "the platform on PostgreSQL"),
    "import": ("importing", "the time and memory of an import"),
    "erasure": ("erasure", "the time and memory of an erasure"),
    "recommendations": ("recommendations", "the quality of the recommendations"),
}
