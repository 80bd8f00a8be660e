"""Quix Streams with exactly-once: a count with a repartition topic, and a store that is restored."""

import pathlib

from .faults import PARTITIONS, Application, counts_are_exact, results_under_faults, words_into

from support.paths import ROOT


def test_each_word_is_counted_once(cluster, scratch):
    cluster.create_topic("counts", PARTITIONS)
    program = pathlib.Path(__file__).with_name("count_words.py")
    command = [ROOT / ".build" / "quix" / "bin" / "python", program, cluster.bootstrap, scratch / "state"]
    with words_into(cluster, "words") as write, Application(scratch, command) as quix:
        assert counts_are_exact(*results_under_faults(cluster, quix, write, "counts"))
