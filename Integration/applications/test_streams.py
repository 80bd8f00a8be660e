"""Kafka Streams with exactly_once_v2: a count with a repartition topic, and a store that is restored."""

import pathlib
import re
import subprocess

import pytest

from .faults import PARTITIONS, WORDS, Application, counts_are_exact, results_under_faults, word, words_into


@pytest.mark.kafka_tools
def test_each_word_is_counted_once(cluster, kafka_tools, scratch):
    source = pathlib.Path(__file__).with_name("CountWords.java")
    subprocess.run(["javac", "-cp", kafka_tools.home / "libs" / "*", "-proc:none", "-d", scratch, source], check=True)
    cluster.create_topic("counts", PARTITIONS)
    command = [kafka_tools.home / "bin" / "kafka-run-class.sh", "CountWords", cluster.bootstrap, scratch / "state"]
    with words_into(cluster, "words") as write, Application(scratch, command, CLASSPATH=str(scratch)) as streams:
        assert counts_are_exact(*results_under_faults(cluster, streams, write, "counts"))
    assert any(topic["name"].endswith("-repartition") for topic in cluster.status()["topics"])
    assert re.search(r"Finished restoring changelog .* total number of [1-9]", streams.log.read_text())


def test_lost_repeated_and_swapped_counts_are_noticed():
    right = [(word(number), str(number // WORDS + 1)) for number in range(50)]
    assert counts_are_exact(50, right)
    for wrong in (right[1:], right + right[-1:], right[::-1]):
        assert not counts_are_exact(50, wrong)
