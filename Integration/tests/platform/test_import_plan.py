"""`import --dry-run` shows what an import would store, and what would stop it."""

import json
import os
import subprocess

import pytest

from support.paths import PROGRAM, ROOT

SAMPLE = ROOT / "docs/guides/import-sample"


def test_a_dry_run_asks_and_then_prints_what_the_manual_shows(tmp_path):
    def dry_run(*options):
        files = sorted(file.name for file in SAMPLE.glob("*.csv"))
        words = [PROGRAM, "import", *files, "--dry-run", "--data-dir", tmp_path, *options]
        return subprocess.run(words, cwd=SAMPLE, capture_output=True, text=True, timeout=60, check=False)

    asked = dry_run("-o", "json")
    (question,) = json.loads(asked.stdout)["questions"]
    answer = question["answers"][0]
    assert (asked.returncode, answer["option"], answer["value"]) == (1, "--public", "post:review=0")
    shown = dry_run(answer["option"], answer["value"]).stdout
    assert shown[shown.index("Samples") :] in (ROOT / "docs/guides/import.md").read_text()
    assert list(tmp_path.iterdir()) == []

    table = tmp_path / "columns.csv"
    dry_run("--write-columns", table)
    table.write_text(table.read_text().replace("review,?,", "review,,0"))
    assert "cannot write" in dry_run("--write-columns", table).stderr
    assert dry_run("--columns", table).stdout == shown
    table.write_text(table.read_text().partition("posts.csv,language")[0])
    assert "it has no line for “language”" in dry_run("--columns", table).stderr


@pytest.mark.parametrize(
    ("name", "text", "questions"),
    [("likes", "post_id\n2,10", 0), ("follows", "target_id\n2,1", 0), ("follows", "target_id\n2,3", 1)],
)
def test_a_final_line_break_is_needed_only_if_a_cut_id_could_admit_a_reader(tmp_path, name, text, questions):
    file = tmp_path / f"{name}.csv"
    file.write_text("user_id," + text)
    words = [PROGRAM, "import", SAMPLE / "users.csv", file, "--dry-run", "--data-dir", tmp_path, "-o", "json"]
    report = json.loads(subprocess.run(words, capture_output=True, timeout=60, check=False).stdout)
    assert len(report["questions"]) == questions


@pytest.mark.parametrize(
    ("name", "text", "warning"),
    [
        ("blocks.csv", "user_id,target_id\n1,2\n1,3\n", "row counts (block: 2)"),
        ("past.csv", "type,user_id,target_id\nfollow,1,2\nmute,1,3\n", "row counts (follow: 1, mute: 1)"),
    ],
    ids=["blocks", "mixed"],
)
def test_a_first_import_warns_of_losses_that_it_cannot_detect(tmp_path, name, text, warning):
    (tmp_path / "posts.csv").write_text("id,user_id,words,created_at,category_id\n1,1,hello,2021-03-05,9\n")
    (tmp_path / name).write_text(text)
    options = ["--column", "words=text", "--all-public", "--dry-run", "--data-dir", tmp_path]
    words = [PROGRAM, "import", "posts.csv", name, *options]
    assert warning in subprocess.run(words, cwd=tmp_path, capture_output=True, text=True, timeout=60, check=True).stderr


@pytest.mark.parametrize("encoding", ["utf-16", "windows-1252"])
def test_another_encoding_is_read_only_if_it_is_named(tmp_path, encoding):
    # A character lies across two of the pieces in which the file is read.
    rows = "".join(f"{number},1,café €{'x' * 999},2021-03-05\r\n" for number in range(1, 301))
    (tmp_path / "posts.csv").write_bytes(f"id,user_id,text,created_at\r\n{rows}".encode(encoding))

    def dry_run(*options):
        words = ["import", tmp_path / "posts.csv", "--all-public", "--dry-run", "--data-dir", tmp_path, "-o", "json"]
        return subprocess.run([PROGRAM, *words, *options], capture_output=True, text=True, timeout=60, check=False)

    assert "is not UTF-8" in dry_run().stderr
    report = json.loads(dry_run("--encoding", encoding).stdout)
    assert report["types"] == {"post": 300} and report["samples"][0]["text"].startswith("café €")
    assert "is not in the encoding" in dry_run("--encoding", "ascii").stderr


@pytest.mark.embedded_only
def test_a_later_export_that_has_lost_what_hides_posts_is_refused(start_cluster, tmp_path):
    cluster = start_cluster(brokers=1)

    def questions(*flags, **tables):
        for name, text in tables.items():
            (tmp_path / f"{name}.csv").write_text(text)
        files = [tmp_path / f"{name}.csv" for name in tables]
        words = ["import", *files, *flags, "--data-dir", cluster.directory, "-o", "json"]
        return len(json.loads(cluster.command(*words, expected=range(2)).stdout)["questions"])

    users = "id,name,is_private\n1,One,t\n2,Two,f\n"
    posts = "id,user_id,text,created_at,removed\n10,1,diary,2021-03-05,f\n11,2,spam,2021-03-05,t\n"
    more = posts + "12,3,new,2021-03-06,f\n"
    strangers = "id,user_id,text,created_at,removed\n14,4,new,2021-03-06,f\n"
    assert questions("--no-wait", users=users, posts=posts) == 0
    complete = [
        questions("--dry-run", posts=posts.replace(",t\n", ",f\n")),
        questions("--dry-run", users=users + "3,Three,t\n", posts=more),
        questions("--dry-run", "--allow-partial", posts=more),
    ]
    assert complete == [0, 0, 0]
    incomplete = [
        questions("--dry-run", posts=more),
        questions("--dry-run", users="id,name\n1,One\n2,Two\n3,Three\n", posts=more),
        questions("--dry-run", users=users, posts="id,user_id,text,created_at\n11,2,spam,2021-03-05\n"),
        questions("--dry-run", users=users, posts="id,user_id,text,created_at\n13,2,new,2021-03-05\n"),
        questions("--dry-run", posts=strangers),
    ]
    assert incomplete == [1] * 5

    unrelated = tmp_path / "forum" / "posts.csv"
    unrelated.parent.mkdir()
    unrelated.write_text(strangers)
    words = ["import", unrelated, "--no-wait", "--data-dir", cluster.directory]
    assert "New accounts that everybody could read: 1" in cluster.command(*words, expected=[1]).stderr
    cluster.command(*words, "--all-public")

    # No platform runs, so only the log still knows of these imports.
    for file in (cluster.directory / "platform").glob("import.db*"):
        file.unlink()
    for options in ([], ["--database", f"postgresql:///away?host={tmp_path}"]):
        assert "has an earlier import" in cluster.command(*words, *options, expected=range(1, 99)).stderr


@pytest.mark.embedded_only
def test_an_older_export_admits_no_follower_to_a_private_account(start_cluster, tmp_path):
    cluster = start_cluster(brokers=1)
    files = [tmp_path / "users.csv", tmp_path / "follows.csv"]

    def accepted(flag, follows, exported):
        files[0].write_text("id,is_private\n1,t\n2,f\n3,f\n")
        files[1].write_text("user_id,target_id\n" + follows)
        for file in files:
            os.utime(file, (exported, exported))
        ended = cluster.command("import", *files, flag, "--data-dir", cluster.directory, "-o", "json")
        return json.loads(ended.stdout)["types"].get("accept_follower", 0)

    assert accepted("--no-wait", "2,1\n", 2000) == 1
    assert accepted("--dry-run", "2,1\n3,1\n", 3000) == 2
    assert accepted("--dry-run", "2,1\n3,1\n", 1000) == 0
