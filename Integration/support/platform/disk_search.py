"""Finds words in files, also in the compressed batches of logs."""

import contextlib
import errno
import gzip
import os
import pathlib
import struct
from collections.abc import Iterable, Iterator

import lz4.frame
import zstandard
from kafka.codec import snappy_decode

BATCH_HEADER = 61


def read(path: pathlib.Path) -> bytes:
    """Nothing for a file that is one hole. Apache Kafka's empty indexes are a gigabyte of such zeros."""
    with path.open("rb", buffering=0) as file:
        try:
            file.seek(0, os.SEEK_DATA)
        except OSError as error:
            if error.errno == errno.ENXIO:
                return b""
        file.seek(0)
        return file.read()


def contents(path: pathlib.Path) -> Iterator[bytes]:
    """The file's bytes, and those of its batches if it is a segment."""
    data, position = read(path), 0
    yield data
    while ".log" in path.suffixes and path.name[:20].isdigit() and position + BATCH_HEADER <= len(data):
        (length,), codec = struct.unpack_from(">i", data, position + 8), data[position + 22] & 7
        body, position = data[position + BATCH_HEADER : position + 12 + length], position + 12 + length
        if position > len(data):
            return
        if codec == 1:
            yield gzip.decompress(body)
        elif codec == 2:
            yield snappy_decode(body)
        elif codec == 3:
            yield lz4.frame.decompress(body)
        elif codec == 4:
            yield zstandard.ZstdDecompressor().decompressobj().decompress(body)


def places(words: Iterable[str], *folders: pathlib.Path) -> dict[str, set[str]]:
    """The files that have each word. Words that no file has are missing."""
    found: dict[str, set[str]] = {}
    for folder in folders:
        for path in filter(pathlib.Path.is_file, folder.rglob("*")):
            with contextlib.suppress(FileNotFoundError):
                parts = list(contents(path))
                for word in words:
                    if any(word.encode() in part for part in parts):
                        found.setdefault(word, set()).add(str(path.relative_to(folder.parent)))
    return found
