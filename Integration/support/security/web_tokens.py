"""JSON Web Tokens that OpenSSL's command signs, and an identity provider on loopback."""

import base64
import http.server
import json
import pathlib
import re
import subprocess
import threading
import time
from typing import Any

CURVES = {"ES256": ("P-256", 32), "ES384": ("P-384", 48), "ES512": ("P-521", 66)}


def openssl(*words: object, given: bytes = b"") -> bytes:
    return subprocess.run(["openssl", *map(str, words)], input=given, capture_output=True, check=True).stdout


def encoded(data: bytes) -> str:
    return base64.urlsafe_b64encode(data).rstrip(b"=").decode()


class Key:
    """Its id is the name of its file."""

    def __init__(self, path: pathlib.Path, algorithm: str) -> None:
        self.path, self.algorithm = path, algorithm
        if algorithm in CURVES:
            kind = ["EC", "-pkeyopt", f"ec_paramgen_curve:{CURVES[algorithm][0]}"]
        else:
            kind = ["ED25519"] if algorithm == "EdDSA" else ["RSA", "-pkeyopt", "rsa_keygen_bits:2048"]
        openssl("genpkey", "-out", path, "-algorithm", *kind)
        self.pem = openssl("pkey", "-in", path, "-pubout")
        self._web_key = self._read_web_key()

    def web_key(self) -> dict[str, str]:
        return dict(self._web_key)

    def _read_web_key(self) -> dict[str, str]:
        der, name = openssl("pkey", "-in", self.path, "-pubout", "-outform", "DER"), self.path.name
        if self.algorithm == "EdDSA":
            return {"kty": "OKP", "kid": name, "crv": "Ed25519", "x": encoded(der[-32:])}
        if self.algorithm in CURVES:
            curve, size = CURVES[self.algorithm]
            return {
                "kty": "EC",
                "kid": name,
                "crv": curve,
                "x": encoded(der[-2 * size : -size]),
                "y": encoded(der[-size:]),
            }
        modulus = bytes.fromhex(openssl("rsa", "-in", self.path, "-noout", "-modulus").decode().split("=")[1])
        return {"kty": "RSA", "kid": name, "n": encoded(modulus), "e": "AQAB"}

    def sign(self, message: bytes, algorithm: str | None = None) -> bytes:
        algorithm = algorithm or self.algorithm
        if algorithm == "EdDSA":
            file = self.path.with_suffix(".message")
            file.write_bytes(message)
            return openssl("pkeyutl", "-sign", "-rawin", "-inkey", self.path, "-in", file)
        padding = (
            ["-sigopt", "rsa_padding_mode:pss", "-sigopt", "rsa_pss_saltlen:digest"] if algorithm[0] == "P" else []
        )
        signature = openssl("dgst", f"-sha{algorithm[2:]}", *padding, "-sign", self.path, given=message)
        if algorithm not in CURVES:
            return signature
        numbers = re.findall(rb"INTEGER +:(\w+)", openssl("asn1parse", "-inform", "DER", given=signature))
        return b"".join(int(number, 16).to_bytes(CURVES[algorithm][1], "big") for number in numbers)

    def token(self, claims: str, **header: object) -> str:
        """A member of the header that is None is left out."""
        header = {"alg": self.algorithm, "kid": self.path.name} | header
        head = json.dumps({name: value for name, value in header.items() if value is not None})
        signed = f"{encoded(head.encode())}.{encoded(claims.encode())}"
        return f"{signed}.{encoded(self.sign(signed.encode(), str(header['alg'])))}"


class Provider(http.server.ThreadingHTTPServer):
    """Has its keys at /keys, and gives tokens at /token to each client that knows its secret, at first `ID-secret`."""

    ISSUER, AUDIENCE = "https://login.example", "kafka"

    def __init__(self, keys: list[Key]) -> None:
        super().__init__(("127.0.0.1", 0), Requests)
        self.url = f"http://127.0.0.1:{self.server_port}"
        # The first one signs.
        self.keys = keys
        self.lifetimes: dict[str, int] = {}
        self.secrets: dict[str, str] = {}
        self.issued: list[str] = []
        # While this is not set, requests get no answer.
        self.is_there = threading.Event()
        self.is_there.set()
        self.unanswered = 0
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def claims(self, user: str, **changes: Any) -> str:
        """A claim that is None is left out."""
        now = int(time.time())
        claims = {"iss": self.ISSUER, "aud": self.AUDIENCE, "sub": user, "iat": now}
        claims |= {"exp": now + self.lifetimes.get(user, 3600)} | changes
        return json.dumps({name: value for name, value in claims.items() if value is not None})

    def token(self, user: str, **changes: Any) -> str:
        return self.keys[0].token(self.claims(user, **changes))


class Requests(http.server.BaseHTTPRequestHandler):
    server: Provider

    def do_GET(self) -> None:
        self.answer(200, {"keys": [key.web_key() for key in self.server.keys]})

    def do_POST(self) -> None:
        form = self.rfile.read(int(self.headers["Content-Length"]))
        user, secret = base64.b64decode(self.headers["Authorization"].split()[1]).decode().split(":")
        if secret != self.server.secrets.get(user, f"{user}-secret") or b"grant_type=client_credentials" not in form:
            self.answer(401, {"error": "invalid_client", "error_description": f"{secret} is wrong"})
            return
        self.server.issued.append(user)
        self.answer(200, {"access_token": self.server.token(user), "token_type": "Bearer"})

    def answer(self, status: int, content: object) -> None:
        if not self.server.is_there.is_set():
            self.server.unanswered += 1
            self.server.is_there.wait()
            return
        body = json.dumps(content).encode()
        self.send_response_only(status)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)
