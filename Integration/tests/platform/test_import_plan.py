"""The guide's first import: export, draft the mapping, look at a dry run, and import."""

import contextlib
import csv
import json
import os
import re
import subprocess

import pytest

from support.paths import PROGRAM, ROOT
from support.ports import free_port
from support.services.postgres import Postgres, address

SAMPLE = ROOT / "docs/guides/import-sample"
GUIDE = (ROOT / "docs/guides/import.md").read_text()


def run_import(folder, data, *words):
    command = [PROGRAM, "import", *words, "--data-dir", data]
    return subprocess.run(command, cwd=folder, capture_output=True, text=True, timeout=120, check=False)


def test_a_draft_and_a_dry_run_print_what_the_manual_shows(tmp_path):
    files, table = sorted(file.name for file in SAMPLE.glob("*.csv")), tmp_path / "columns.csv"

    def run(*options):
        return run_import(SAMPLE, tmp_path / "data", *files, *options)

    asked = run("--dry-run", "-o", "json")
    places = [(one["file"], one["line"], one["column"]) for one in json.loads(asked.stdout)["questions"]]
    assert asked.returncode == 1 and places == [("posts.csv", 1, "review"), ("posts.csv", 1, "language")]

    assert run("--write-columns", table).stdout.replace(str(table), "/tmp/columns.csv") in GUIDE
    open_lines = [line for line in table.read_text().splitlines() if "?" in line]
    assert len(open_lines) == 2 and all(line in GUIDE for line in open_lines)
    assert "cannot write" in run("--write-columns", table).stderr
    assert run("--columns", table, "--dry-run").returncode == 1

    answers = re.search(r"```\n(posts\.csv,review,hidden.*\n.*\n)```", GUIDE)[1]
    table.write_text("".join(line + "\n" for line in table.read_text().splitlines() if "?" not in line) + answers)
    shown = run("--columns", table, "--dry-run")
    assert shown.returncode == 0 and shown.stdout[shown.stdout.index("Accounts that") :] in GUIDE
    assert "Only for my friends" not in shown.stdout
    assert list(tmp_path.iterdir()) == [table]


@pytest.mark.parametrize("encoding", ["utf-16", "windows-1252"])
def test_another_encoding_is_read_only_if_it_is_named(tmp_path, encoding):
    # A character lies across two of the pieces in which the file is read.
    rows = "".join(f"{number},1,café €{'x' * 999},2021-03-05\r\n" for number in range(1, 301))
    (tmp_path / "posts.csv").write_bytes(f"id,user_id,text,created_at\r\n{rows}".encode(encoding))

    def dry_run(*options):
        return run_import(tmp_path, tmp_path, "posts.csv", "--all-public", "--dry-run", "-o", "json", *options)

    assert "is not UTF-8" in dry_run().stderr
    report = json.loads(dry_run("--encoding", encoding).stdout)
    assert report["types"] == {"post": 300} and report["samples"][0]["text"].startswith("café €")
    assert "is not in the encoding" in dry_run("--encoding", "ascii").stderr


@pytest.mark.embedded_only
def test_the_guides_commands_export_from_postgresql(start_cluster, tmp_path):
    texts = json.loads((ROOT / "Tests/Vectors/exports/texts.json").read_text())
    with (tmp_path / "texts").open("w", newline="") as file:
        csv.writer(file, quoting=csv.QUOTE_ALL).writerows(enumerate(texts, 1))
    tables = f"""
        CREATE TABLE users(id int, username text, display_name text, is_private bool, banned bool);
        INSERT INTO users VALUES (1, 'ada', 'NULL', false, false),
            (2, 'bo', NULL, true, false), (3, 'cy', '', false, true);
        CREATE TABLE posts(id int, body text, user_id int DEFAULT 1, deleted_at timestamptz,
            created_at timestamptz DEFAULT '2021-03-05 14:04:05.25Z');
        \\copy posts(id, body) FROM '{tmp_path}/texts' (FORMAT csv)
        INSERT INTO posts VALUES (100, 'regretted', 1, '2022-01-01');
        CREATE TABLE follows AS SELECT 1 AS follower_id, 2 AS followee_id;
    """
    script = re.search(r"```\n(psql .*?)```", GUIDE, re.DOTALL)[1]
    with contextlib.closing(Postgres(free_port())) as database:
        url = address(database.port)
        environment = os.environ | {"DATABASE_URL": url, "PGTZ": "Asia/Kolkata"}
        subprocess.run(["psql", "-Xq", "-v", "ON_ERROR_STOP=1", url], input=tables, text=True, timeout=60, check=True)
        subprocess.run(["bash", "-c", script], cwd=tmp_path, env=environment, timeout=60, check=True)

    cluster = start_cluster(brokers=1)
    ended = run_import(tmp_path, cluster.directory, *tmp_path.glob("*.csv"), "--no-wait")
    assert ended.returncode == 0, ended.stderr
    log = cluster.command("consume", "user-actions", "-e", "-b", cluster.bootstrap).stdout
    values = [json.loads(line)["value"] for line in log.splitlines()]
    events = [json.loads(value) if isinstance(value, str) else value for value in values]
    posts = [event for event in events if event["type"] == "post"]
    assert [post["text"] for post in posts] == texts
    assert {int(post["id"][:13].replace("-", ""), 16) for post in posts} == {1_614_953_045_250}
    names = {event["user_id"]: event.get("name") for event in events if "handle" in event}
    assert names == {1: "NULL", 2: None, 3: None}
    assert {"lock", "suspend", "accept_follower"} <= {event.get("means", event["type"]) for event in events}
