"""A stand-in for a schema registry: the part of Confluent's API that serializers and readers use."""

import http.server
import json
import pathlib
import ssl
import threading
import urllib.parse
import uuid
from typing import Any, Self

Entry = dict[str, Any]


class SchemaRegistry:
    """Returns each schema as it was registered. With `client_authority`, clients need a certificate."""

    def __init__(self, certificate: pathlib.Path | None = None, client_authority: pathlib.Path | None = None) -> None:
        self.entries: list[Entry] = []
        self.reads: list[str] = []
        # The header that requests need, if any.
        self.authorization: str | None = None
        self.server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), self._handler())
        if certificate:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(certificate)
            if client_authority:
                context.load_verify_locations(client_authority)
                context.verify_mode = ssl.CERT_REQUIRED
            self.server.socket = context.wrap_socket(self.server.socket, server_side=True)
        self.url = f"{'https' if certificate else 'http'}://127.0.0.1:{self.server.server_port}"
        threading.Thread(target=self.server.serve_forever, args=(0.05,), daemon=True).start()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.server.shutdown()
        self.server.server_close()

    def register(self, subject: str, body: Entry) -> Entry:
        versions = [entry for entry in self.entries if entry["subject"] == subject]
        if known := next((entry for entry in versions if entry["schema"] == body["schema"]), None):
            return known
        entry = body | {"subject": subject, "version": len(versions) + 1, "id": len(self.entries) + 1}
        self.entries.append(entry | {"guid": str(uuid.uuid4())})
        return self.entries[-1]

    def find(self, path: list[str]) -> Entry | None:
        match path:
            case ["schemas", "ids", number]:
                found = [entry for entry in self.entries if str(entry["id"]) == number]
            case ["schemas", "guids", guid]:
                found = [entry for entry in self.entries if entry["guid"] == guid]
            case ["subjects", subject, "versions", version]:
                found = [
                    entry for entry in self.entries if (entry["subject"], str(entry["version"])) == (subject, version)
                ]
            case _:
                found = []
        return found[0] if found else None

    def _handler(self) -> type[http.server.BaseHTTPRequestHandler]:
        registry = self

        class Handler(http.server.BaseHTTPRequestHandler):
            @property
            def segments(self) -> list[str]:
                return [urllib.parse.unquote(part) for part in self.path.split("?")[0].split("/")[1:]]

            def do_GET(self) -> None:
                registry.reads.append(self.path)
                if self.headers["Authorization"] != registry.authorization:
                    self.answer(401, {"error_code": 401, "message": "Unauthorized"})
                elif entry := registry.find(self.segments):
                    self.answer(200, entry)
                elif self.segments[0] == "schemas":
                    self.answer(404, {"error_code": 40403, "message": "Schema not found"})
                else:
                    self.answer(404, {"error_code": 404, "message": "HTTP 404 Not Found"})

            def do_POST(self) -> None:
                body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
                self.answer(200, registry.register(self.segments[1], body))

            def answer(self, status: int, entry: Entry) -> None:
                body = json.dumps(entry).encode()
                self.send_response(status)
                self.send_header("Content-Length", str(len(body)))
                self.end_headers()
                self.wfile.write(body)

            def log_message(self, *_: object) -> None:
                pass

        return Handler
