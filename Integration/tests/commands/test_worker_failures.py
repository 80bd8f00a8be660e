"""`consume --share-group` loses no job to start offsets, signals, closed pipes or broker failures."""

import base64
import json
import os
import random
import signal
import socket
import subprocess
import sys

import pytest

from support.monitoring import metrics
from support.cluster import Cluster
from support.commands import ok, run
from support.paths import PROGRAM
from support.protocol.share_starts import configure, set_start
from support.waiting import until

pytestmark = [pytest.mark.embedded_only, pytest.mark.skipif(sys.platform != "linux", reason="needs a subreaper")]

# A killed worker keeps its partitions until its session times out.
PROPERTIES = [
    "offsets.topic.num.partitions=1",
    "group.share.min.heartbeat.interval.ms=200", "group.share.heartbeat.interval.ms=200",
    "group.share.min.session.timeout.ms=3000", "group.share.session.timeout.ms=3000",
]
WAIT_FOR_GO = "touch began; until [ -e go ]; do sleep 0.05; done"
# It leaves its parent, its process group and its session.
DAEMON = "(setsid sh -c 'echo $$ >pid; mv pid daemon; exec sleep 600' &); until [ -e daemon ]; do sleep 0.05; done"


@pytest.fixture(scope="module")
def cluster(scratch):
    with Cluster(scratch / "cluster", brokers=1, properties=PROPERTIES) as cluster:
        yield cluster


class Queue:
    """A topic and a share group with the same name. Workers run in `folder`, and are killed at the end of a `with`."""

    def __init__(self, cluster, folder, partitions=1):
        self.cluster = cluster
        self.folder = folder
        self.name = folder.name
        self.workers = []
        cluster.create_topic(self.name, partitions, len(cluster.founders))
        configure(cluster, self.name, {"streamsocial.retry.backoff.ms": "0"})

    def __enter__(self):
        return self

    def __exit__(self, *_):
        (self.folder / "go").touch()
        for worker in self.workers:
            worker.kill()
            worker.wait()

    def cli(self, *words, **options):
        return ok(PROGRAM, *words, "-b", self.cluster.bootstrap, **options).text

    def send(self, *values):
        self.cli("produce", self.name, "--raw", "-q", given="\n".join(values))

    def command(self, *words):
        return [PROGRAM, "consume", self.name, "--share-group", self.name, "-b", self.cluster.bootstrap, *words]

    def start(self, *words, wrapper=(), **streams):
        self.workers.append(subprocess.Popen([*wrapper, *self.command(*words)], cwd=self.folder, **streams))
        return self.workers[-1]

    def next(self):
        """Accepts a record, and returns its value and delivery count."""
        record = json.loads(ok(*self.command("-n", "1")).text)
        return record["value"], record["delivery_count"]

    def wait_for(self, name):
        until((self.folder / name).exists, 60, f"the command writes {name}")
        return (self.folder / name).read_text().strip()

    def has_daemon(self):
        state = run("ps", "-o", "stat=", "-p", self.wait_for("daemon")).text.strip()
        return state != "" and not state.startswith("Z")

    def add_dead_letters(self, group, copies="true"):
        topic = f"dlq.{group}"
        consent = [("errors.deadletterqueue.group.enable", "true")]
        self.cluster.create_topic(topic, 1, len(self.cluster.founders), consent)
        settings = {"errors.deadletterqueue.topic.name": topic, "errors.deadletterqueue.copy.record.enable": copies}
        configure(self.cluster, group, settings)
        return topic

    def wait_for_dead_letters(self, count):
        """The broker may write them after it has responded to the worker."""
        words = ["consume", f"dlq.{self.name}", "-e"]
        until(lambda: len(self.cli(*words).splitlines()) >= count, 60, "the dead-letter records are written")


@pytest.fixture
def queue(cluster, tmp_path):
    with Queue(cluster, tmp_path) as queue:
        yield queue


def test_a_second_topic_starts_at_its_oldest_record_beside_running_workers(queue):
    queue.send("a")
    queue.start("--exec", "touch began")
    queue.wait_for("began")
    queue.cluster.create_topic("urgent", 2, 1)
    queue.cli("produce", "urgent", given="x\ny\nz")
    printed = queue.cli("consume", "urgent", "--share-group", queue.name, "-o", "start", "-n", 3, "--values")
    assert sorted(printed.split()) == ["x", "y", "z"]


def test_only_partitions_without_a_start_offset_get_one(cluster, tmp_path):
    queue = Queue(cluster, tmp_path, partitions=2)
    queue.cli("produce", queue.name, "-f", r"%p %v\n", given="0 done\n0 a\n1 b\n")
    set_start(cluster, queue.name, queue.name, 1)
    assert {queue.next(), queue.next()} == {("a", 1), ("b", 1)}


def test_sigterm_lets_the_job_finish_and_starts_no_other(queue):
    queue.send("a", "b")
    worker = queue.start("--exec", WAIT_FOR_GO + "; sleep 0.5", "--grace-period", "600")
    queue.wait_for("began")
    worker.terminate()
    (queue.folder / "go").touch()
    assert worker.wait(60) == 0
    assert queue.next() == ("b", 1)


@pytest.mark.parametrize("trap", ["trap 'exit 0' TERM", "trap '' TERM"])
def test_a_job_that_outlasts_the_grace_period_is_killed_and_keeps_its_attempt(queue, trap):
    queue.send("a")
    worker = queue.start("--exec", f"{trap}; {DAEMON}; sleep 600", "--grace-period", "0")
    assert queue.has_daemon()
    worker.terminate()
    assert worker.wait(60) == 0 and not queue.has_daemon()
    assert queue.next() == ("a", 1)


def test_a_daemon_of_a_successful_job_outlives_failed_jobs_but_not_the_worker(queue):
    queue.send(DAEMON, "exit 65", "touch last")
    worker = queue.start("--exec", "sh", "--grace-period", "0")
    queue.wait_for("last")
    assert queue.has_daemon()
    worker.terminate()
    assert worker.wait(60) == 0 and not queue.has_daemon()


def test_a_job_timeout_uses_an_attempt(queue):
    queue.send("a")
    assert "exceeded --job-timeout" in ok(*queue.command("--exec", "sleep 600", "--job-timeout", 0.1, "-n", 1)).error
    assert queue.next() == ("a", 2)


def test_a_command_with_a_syntax_error_is_refused_and_uses_no_attempt(queue):
    queue.send("a")
    refused = run(*queue.command("--exec", 'echo ran\necho "oops', "-n", 1))
    assert (refused.code, refused.text) == (2, "") and "not valid syntax" in refused.error
    assert queue.next() == ("a", 1)


@pytest.mark.parametrize("command", ["no-such-program --flag", "exec ./missing", "/dev/null"])
def test_a_missing_program_is_refused_before_the_worker_joins(queue, command):
    queue.send("a")
    stopped = run(*queue.command("--exec", command))
    assert stopped.code == 1 and "not executable" in stopped.error and "Waiting for records" not in stopped.error


@pytest.mark.parametrize("jobs", [2, 40])
def test_a_program_that_is_missing_inside_a_script_uses_no_attempt(queue, jobs):
    queue.send(*["no-such-program"] * jobs)
    for _ in range(2):
        stopped = run(*queue.command("--exec", "sh"))
        assert stopped.code == 1 and f"{queue.name}-0 offset 0" in stopped.error and "warning" not in stopped.error
    printed = ok(*queue.command("-n", jobs)).text.splitlines()
    assert [json.loads(line)["delivery_count"] for line in printed] == [1] * jobs


def test_jobs_that_exit_with_126_or_127_fail_alone(queue):
    dead_letters = queue.add_dead_letters(queue.name)
    queue.send("exit 127", "exit 126", "echo one", "no-such-program", "echo two")
    assert ok(*queue.command("--exec", "sh", "-n", 2 + 3 * 5)).text.split() == ["one", "two"]
    queue.wait_for_dead_letters(3)
    failed = queue.cli("consume", dead_letters, "-e", "--values").splitlines()
    assert sorted(failed) == ["exit 126", "exit 127", "no-such-program"]


def test_a_poison_job_uses_an_attempt_if_the_worker_exits_after_one_job(queue):
    queue.send("exit 127", "true")
    ok(*queue.command("--exec", "sh", "-n", 1))
    assert queue.next() == ("exit 127", 2)


def test_a_redrive_fits_the_size_limit_of_the_source(queue):
    dead_letters = queue.add_dead_letters(queue.name)
    for topic in (queue.name, dead_letters):
        queue.cli("topics", "alter", topic, "--config", "max.message.bytes=10000")
    noise = random.Random(1).randbytes
    jobs = [(noise(9920), "none"), (b"x" * 30_000, "gzip"), (noise(6000), "none"), (noise(6000), "none")]
    for value, codec in jobs:
        line = json.dumps({"key": "k", "headers": {"h": "v"}, "value_base64": base64.b64encode(value).decode()})
        queue.cli("produce", queue.name, "-z", codec, given=line)
    ok(*queue.command("--exec", "exit 65", "-n", len(jobs)))
    queue.wait_for_dead_letters(len(jobs))
    queue.cli("produce", queue.name, given=queue.cli("consume", dead_letters, "--group", "redrive", "-e"))
    records = map(json.loads, queue.cli("consume", queue.name, "-e").splitlines())
    contents = [(one["key"], one["headers"][0], one.get("value") or one["value_base64"]) for one in records]
    assert contents[: len(jobs)] == contents[len(jobs) :]


def test_a_redrive_keeps_the_partition_of_a_tombstone(cluster, tmp_path):
    queue = Queue(cluster, tmp_path, partitions=2)
    dead_letters = queue.add_dead_letters(queue.name)
    queue.cli("produce", queue.name, given='{"partition": 1, "key": "k", "value": null}')
    ok(*queue.command("--exec", "exit 65", "-n", 1))
    queue.wait_for_dead_letters(1)
    written = queue.cli("produce", queue.name, given=queue.cli("consume", dead_letters, "-e"))
    assert json.loads(written)["partition"] == 1


@pytest.mark.parametrize("copies", ["false", "true"])
def test_an_empty_dead_letter_record_is_not_redriven(queue, copies):
    dead_letters = queue.add_dead_letters(queue.name, copies)
    queue.cli("topics", "alter", dead_letters, "--config", "max.message.bytes=1000")
    job = random.Random(1).randbytes(3000).hex()
    queue.cli("produce", queue.name, "--key", "k", given=job)
    ok(*queue.command("--exec", "exit 65", "-n", 1))
    queue.wait_for_dead_letters(1)
    lines = queue.cli("consume", dead_letters, "-e") + '\n{"value": "other"}'
    redrive = run(PROGRAM, "produce", queue.name, "-b", queue.cluster.bootstrap, given=lines)
    assert redrive.code == 1 and f"{dead_letters}-0 offset 0" in redrive.error
    assert queue.cli("consume", queue.name, "-e", "--values").splitlines() == [job, "other"]


def test_a_redrive_skips_the_jobs_of_another_topic(queue):
    dead_letters = queue.add_dead_letters(queue.name)
    queue.cluster.create_topic("invoices", 1, 1)
    for topic in ("invoices", queue.name):
        queue.cli("produce", topic, given=topic)
        queue.cli("consume", topic, "--share-group", queue.name, "--exec", "exit 65", "-n", 1)
    queue.wait_for_dead_letters(2)
    failed = queue.cli("consume", dead_letters, "-e")
    refused = run(PROGRAM, "produce", "invoices", "-b", queue.cluster.bootstrap, given=failed)
    assert refused.code == 1 and f"failed in {queue.name}" in refused.error
    queue.cli("produce", "invoices", "--redrive", given=failed)
    assert queue.cli("consume", "invoices", "-e", "--values").split() == ["invoices"] * 2


@pytest.mark.long
def test_only_a_tombstone_removes_failed_jobs_from_a_compacted_topic(start_cluster, tmp_path):
    queue = Queue(start_cluster(brokers=1, properties=[*PROPERTIES, "log.cleaner.backoff.ms=100"]), tmp_path)
    dead_letters = queue.add_dead_letters(queue.name)
    for setting in ("cleanup.policy=compact", "segment.ms=1", "min.cleanable.dirty.ratio=0"):
        queue.cli("topics", "alter", dead_letters, "--config", setting)
    queue.cli("produce", queue.name, "-K", ":", "-Z", given="ada:1\nada:2\nada:\nbob:3")
    ok(*queue.command("--exec", "exit 65", "-n", 4))

    def records():
        return set(queue.cli("consume", dead_letters, "-e", "-K", ":").split())

    def is_compacted():
        queue.cli("produce", dead_letters, "-K", ":", "-Z", given="bob:")
        return "bob:3" not in records()

    until(lambda: "bob:3" in records(), 60, "the dead-letter records are written")
    until(is_compacted, 120, "the tombstone removes its key")
    assert records() == {"ada:1", "ada:2", "ada:", "bob:"}


def test_a_deleted_script_stops_the_worker_and_uses_no_attempt(queue):
    queue.send("a", "b")
    (queue.folder / "job.py").write_text("import os; os.remove('job.py')")
    for _ in range(2):
        assert queue.start("--exec", "python3 job.py", "-n", "2").wait(60) == 1
    assert queue.next() == ("b", 1)


def test_a_deleted_working_directory_stops_the_worker_and_uses_no_attempt(queue):
    queue.send('rmdir "$PWD"', "touch result")
    code = queue.start("--exec", "sh", "-n", "2").wait(60)
    queue.folder.mkdir()
    assert code == 1 and queue.next() == ("touch result", 1)


def test_seek_lists_a_repeated_topic_once(queue):
    words = ["--share", "--to", "start", "--topics", f"{queue.name},{queue.name}", "--output", "json"]
    assert len(json.loads(queue.cli("groups", "seek", queue.name, *words))) == 1


def test_advice_with_two_commands_puts_only_the_last_on_its_own_line(queue):
    queue.send("a")
    ok(*queue.command("--exec", "false", "-n", 5, "--no-dead-letters"))

    def commands():
        lines = run(PROGRAM, "status", "-b", queue.cluster.bootstrap).text.splitlines()
        return [line for line in lines if f"groups config {queue.name}" in line]

    (command,) = until(commands, 60, "the alert fires")
    assert "`" not in command and "copy.record.enable=true" in command


def test_the_input_stays_complete_when_the_worker_is_killed(queue):
    queue.send("x" * 300_000)
    worker = queue.start("--exec", f"{WAIT_FOR_GO}; wc -c >part; mv part size")
    queue.wait_for("began")
    worker.kill()
    worker.wait()
    (queue.folder / "go").touch()
    assert queue.wait_for("size") == "300000"


@pytest.mark.parametrize("stream", ["stdout", "stderr"])
def test_a_closed_output_stops_the_worker_and_uses_no_attempt(queue, stream):
    queue.send("a")
    worker = queue.start("--exec", f"{WAIT_FOR_GO}; echo; echo >&2", **{stream: subprocess.PIPE})
    queue.wait_for("began")
    getattr(worker, stream).close()
    (queue.folder / "go").touch()
    assert worker.wait(60) == 1
    assert queue.next() == ("a", 1)


def test_a_full_output_stops_the_worker_and_uses_no_attempt(queue):
    queue.send("a")
    with open("/dev/full", "w") as full:
        assert queue.start("--exec", "cat", stdout=full).wait(60) == 1
    assert queue.next() == ("a", 1)


@pytest.mark.parametrize("kind", ["pipe", "socket"])
def test_a_printing_worker_does_not_run_ahead_of_its_reader(queue, kind):
    queue.send(*map(str, range(300)))
    reading, writing = os.pipe() if kind == "pipe" else (end.detach() for end in socket.socketpair())
    worker = queue.start("--values", stdout=writing)
    os.close(writing)
    assert [os.read(reading, size) for size in (4096, 4096, 1)] == [b"0\n", b"1\n", b"2"]
    os.close(reading)
    assert worker.wait(60) == 0
    assert queue.next() == ("2", 1)


def test_nohup_keeps_a_worker(queue):
    queue.send("first")
    worker = queue.start("--exec", "xargs touch", wrapper=["nohup"])
    queue.wait_for("first")
    worker.send_signal(signal.SIGHUP)
    queue.send("second")
    queue.wait_for("second")


@pytest.mark.parametrize(("groups", "copies"), [(1, "true"), (3, "true"), (3, "false")])
def test_a_record_does_not_loop_through_dead_letter_topics(queue, groups, copies):
    names = [f"{queue.name}-{number}" for number in range(groups)]
    topics = [queue.add_dead_letters(name, copies) for name in names]
    queue.send("bad")
    for topic, group in zip([queue.name, *topics], [*names, names[0]], strict=True):
        queue.cli("consume", topic, "--share-group", group, "-n", 1, "--exec", "exit 65")
    assert [len(queue.cli("consume", topic, "-e").splitlines()) for topic in topics] == [1] * groups


@pytest.mark.long
def test_a_looping_record_is_reported_as_dropped_beside_other_failures(start_cluster, tmp_path):
    queue = Queue(start_cluster(brokers=1, properties=PROPERTIES), tmp_path)
    target = f"dlq.{queue.name}"
    queue.cli("topics", "alter", queue.name, "--config", "errors.deadletterqueue.group.enable=true")
    # The target is still missing, so the failed records wait and are then handled together.
    configure(queue.cluster, queue.name, {"errors.deadletterqueue.topic.name": target})
    looping = {"value": "again", "headers": {"__dlq.errors.topic": target}}
    jobs = [{"value": "a"}, {"value": "b"}, looping, {"value": "c"}]
    queue.cli("produce", queue.name, "--copy-dead-letters", given="\n".join(map(json.dumps, jobs)))
    ok(*queue.command("--exec", "exit 1", "-n", 20))
    queue.cli("topics", "create", target, "--config", "errors.deadletterqueue.group.enable=true")
    until(lambda: "dropped" in run(PROGRAM, "losses", "-b", queue.cluster.bootstrap).text, 60, "the loss is listed")
    queue.wait_for_dead_letters(3)


def test_the_alert_about_a_dropped_job_survives_a_restart_until_it_is_acknowledged(start_cluster, tmp_path):
    cluster = start_cluster(brokers=1, properties=PROPERTIES)
    queue = Queue(cluster, tmp_path)
    queue.send("exit 65", "exit 1")
    ok(*queue.command("--exec", "sh", "-n", 6, "--no-dead-letters"))

    def alerting():
        status = cluster.status()
        return any("has given up 1 record" in alert["summary"] for alert in status["alerts"]) and status["share_groups"]

    (before,) = until(alerting, 60, "the alert fires")
    cluster.kill(1)
    cluster.make_whole()
    (after,) = until(alerting, 60, "the alert fires again")
    assert (before["rejected"], after["rejected"]) == (1, 0) and after["counted_since"] > before["counted_since"]
    url = cluster.status()["brokers"][0]["metrics_url"]
    sample = f'streamsocial_share_loss_records{{group="{queue.name}",cause="dropped"}} 1'
    until(lambda: sample in metrics.get(url)[2], 30, "the metrics show the loss")
    queue.cli("losses", "--acknowledge")
    assert not alerting()
    until(lambda: sample not in metrics.get(url)[2], 30, "the metrics drop the loss")


@pytest.mark.long
@pytest.mark.parametrize("seed", [1, *(pytest.param(seed, marks=pytest.mark.release) for seed in range(2, 6))])
def test_every_job_is_processed_in_full_or_dead_lettered_despite_random_faults(start_cluster, tmp_path, seed):
    draw = random.Random(seed)
    cluster = start_cluster(properties=PROPERTIES)
    job = """read -r id kind body; [ "$kind" = good ] || exit "$kind"; sleep 0.05; echo; echo "$id ${#body}" >>done"""
    # Four kills cannot use up a good job's ten attempts.
    faults = ["SIGTERM", "SIGTERM", "SIGKILL", "pipe"] * 4 + ["broker"] * 2
    draw.shuffle(faults)
    sizes, poison = {}, set()
    (tmp_path / "done").touch()

    def done():
        return {tuple(map(int, line.split())) for line in (tmp_path / "done").read_text().splitlines()}

    def new_job(kind):
        number, size = len(sizes) + len(poison), draw.choice([1, 100, 100, 70_000])
        if kind == "good":
            sizes[number] = size
        else:
            poison.add(number)
        return f"{number} {kind} {'x' * size}"

    with Queue(cluster, tmp_path, partitions=3) as queue:
        dead_letters = queue.add_dead_letters(queue.name)
        configure(cluster, queue.name, {"share.delivery.count.limit": "10"})

        def start():
            return queue.start("--exec", job, "--grace-period", draw.choice(["0", "5"]), stdout=subprocess.PIPE)

        workers = [start() for _ in range(3)]
        for fault in faults:
            before = len(done())
            queue.send(*map(new_job, ["good"] * 5 + [draw.choice(["good", "65", "1"])]))
            until(lambda before=before: len(done()) > before, 120, "the workers make progress")
            victim = draw.randrange(3)
            if fault == "broker":
                cluster.kill(victim + 1)
                cluster.make_whole()
                continue
            if fault != "pipe":
                workers[victim].send_signal(signal.Signals[fault])
                workers[victim].wait(120)
            workers[victim].stdout.close()
            workers[victim].wait(120)
            workers[victim] = start()

        def dead_lettered():
            return {int(line.split()[0]) for line in queue.cli("consume", dead_letters, "-e", "--values").splitlines()}

        until(lambda: len(done()) >= len(sizes) and dead_lettered() >= poison, 180, "all jobs are finished", every=0.5)
        assert done() == set(sizes.items()) and dead_lettered() == poison
