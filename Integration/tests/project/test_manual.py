"""The manual: its links lead somewhere, and the pages that other files name exist."""

import os
import pathlib
import re

import pytest

from support.paths import ROOT


def project_files():
    for folder, folders, names in os.walk(ROOT):
        folders[:] = [name for name in folders if name in (".ci", ".github") or not name.startswith((".", "__"))]
        yield from (pathlib.Path(folder, name) for name in names)


PAGES = [file for file in project_files() if file.suffix == ".md"]
INDEX = ROOT / "docs/README.md"


def prose(page):
    return re.sub(r"^ *```.*?^ *```$", "", page.read_text(), flags=re.MULTILINE | re.DOTALL)


def slug(heading):
    return re.sub(r"[^\w\- ]", "", heading.lower()).replace(" ", "-")


def anchors(page):
    """As GitHub makes them from the headings, and the explicit ones."""
    headings = re.findall(r"^#+ (.*)$", prose(page), re.MULTILINE)
    explicit = set(re.findall(r'<a id="([\w-]+)">', prose(page)))
    return explicit | set(map(slug, headings))


def links(page):
    targets = re.findall(r"\]\(([^)\s]+)\)", re.sub(r"`[^`\n]*`", "", prose(page)))
    return [target for target in targets if "://" not in target]


def leads_somewhere(link, start):
    path, _, anchor = link.partition("#")
    target = start.parent / path if path else start
    return target.exists() and (not anchor or anchor in anchors(target))


def broken_links(page):
    return [link for link in links(page) if not leads_somewhere(link, page)]


def test_every_link_and_anchor_exists():
    assert [f"{page.relative_to(ROOT)}: {link}" for page in PAGES for link in broken_links(page)] == []


def test_broken_links_are_noticed(tmp_path):
    page = tmp_path / "page.md"
    page.write_text("# It's here\n[a](#its-here) [`b`](page.md#gone) [c](gone.md) [d](#comment)\n```\n# comment\n```\n")
    assert broken_links(page) == ["page.md#gone", "gone.md", "#comment"]


def test_every_page_that_code_messages_and_scripts_name_exists():
    """The packages install the pages in `doc/streamsocial`."""
    named = [
        (file.relative_to(ROOT), name)
        for file in project_files()
        for name in re.findall(rb"\b(?:docs|doc/streamsocial)/([\w/-]+\.md(?:#[\w-]+)?)", file.read_bytes())
    ]
    assert named
    assert [(file, name) for file, name in named if not leads_somewhere(name.decode(), ROOT / "docs" / "any")] == []


def test_the_index_lists_every_page():
    listed = {INDEX, *(INDEX.parent / link.partition("#")[0] for link in links(INDEX))}
    assert [page for page in PAGES if INDEX.parent in page.parents and page not in listed] == []


# What a Kafka user looks up, and a command or setting that the answer must contain.
KAFKA_TERMS = {
    "ACL": "acls allow",
    "authentication": "sasl.mechanism",
    "authorization": "authorizer.class.name",
    "compaction": "cleanup.policy=compact",
    "consumer group": "groups list",
    "consumer lag": "groups describe",
    "dead letter": "errors.deadletterqueue.topic.name",
    "decommission": "nodes remove",
    "disaster recovery": "mirror promote",
    "exactly-once": "transaction",
    "fsync": "log.flush.interval.messages=1",
    "idempotent": "enable.idempotence",
    "ISR": "replica.lag.time.max.ms",
    "migration": "mirror switch",
    "MirrorMaker": "exactly.once.source.support",
    "mTLS": "ssl.client.auth=required",
    "quota": "producer_byte_rate",
    "rack awareness": "broker.rack",
    "reassignment": "kafka-reassign-partitions.sh",
    "rebalance": "group.protocol=consumer",
    "replication factor": "streamsocial replicate",
    "reset offsets": "groups seek",
    "retention": "retention.ms",
    "rolling upgrade": "nodes restart",
    "SASL": "users create",
    "schema registry": "Karapace",
    "tiered storage": "remote.storage.enable",
    "transactions": "transactional.id",
    "troubleshooting": "streamsocial status",
    "unclean leader election": "unclean.leader.election.enable",
}


def linked_text(link):
    """The page, or the section of it, to which a link in the index leads."""
    path, _, anchor = link.partition("#")
    text = (INDEX.parent / path).read_text()
    sections = {slug(part.partition("\n")[0]): part for part in re.split(r"^##+ ", text, flags=re.MULTILINE)}
    return sections[anchor] if anchor else text


@pytest.mark.parametrize("term", KAFKA_TERMS)
def test_a_kafka_term_leads_from_the_index_to_its_answer(term):
    entries = dict(re.findall(r"\[([^]]+)\]\(([^)]+)\)", linked_text("README.md#index")))
    text = linked_text(entries[term])
    assert slug(term) in slug(text)
    assert KAFKA_TERMS[term] in text
