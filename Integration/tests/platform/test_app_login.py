"""The gateway accepts the JWTs of an app's own login. OpenSSL's command signs them."""

import hashlib
import hmac
import json
import subprocess
import time

import pytest

from support.platform.gateway import post
from support.paths import PLATFORM
from support.platform.platform_processes import Gateway
from support.ports import free_port
from support.waiting import until
from support.security.web_tokens import Key, encoded, openssl

SECRET = b"the secret of the app's login"
CLAIMS = {"iss": "https://login.example", "aud": "social", "sub": "auth0|ada"}
RULES = ("--jwt-issuer", CLAIMS["iss"], "--jwt-audience", CLAIMS["aud"])


def token(key=SECRET, header=None, **changes):
    """`key` is a `Key`, or a shared secret. A claim that is None is left out."""
    claims = {
        name: value for name, value in {**CLAIMS, "exp": time.time() + 600, **changes}.items() if value is not None
    }
    usual = {"alg": key.algorithm, "kid": key.path.name} if isinstance(key, Key) else {"alg": "HS256"}
    signed = ".".join(encoded(json.dumps(part).encode()) for part in ({**usual, **(header or {})}, claims)).encode()
    signature = key.sign(signed) if isinstance(key, Key) else hmac.digest(key, signed, hashlib.sha256)
    return f"{signed.decode()}.{encoded(signature)}"


@pytest.fixture(scope="module")
def keys(scratch):
    names = {
        "rsa": "RS256",
        "ec": "ES256",
        "rsa-in-set": "RS256",
        "ec-in-set": "ES256",
        "next": "ES256",
        "firebase": "ES256",
    }
    return {name: Key(scratch / name, algorithm) for name, algorithm in names.items()}


@pytest.fixture(scope="module")
def gateway(cluster, scratch, keys):
    (scratch / "secret").write_bytes(SECRET + b"\r\n")
    certificate, other = (
        openssl("req", "-x509", "-key", keys[name].path, "-subj", "/CN=a") for name in ("ec", "firebase")
    )
    (scratch / "keys.pem").write_bytes(b"\xef\xbb\xbf" + keys["rsa"].pem.replace(b"\n", b"\r\n") + certificate)
    foreign = {"kty": "OKP", "crv": "Ed25519", "x": "AA"}
    (scratch / "jwks.json").write_text(
        json.dumps({"keys": [foreign, keys["rsa-in-set"].web_key(), keys["ec-in-set"].web_key()]})
    )
    (scratch / "firebase.json").write_text(json.dumps({"firebase": other.decode()}))
    files = ["--jwt-secret", scratch / "secret"]
    files += [word for name in ("keys.pem", "jwks.json", "firebase.json") for word in ("--jwt-key", scratch / name)]
    gateway = Gateway(cluster.bootstrap, scratch, "--create-topics", *files, *RULES)
    yield gateway
    assert gateway.end() == 0


def status(gateway, text, user=CLAIMS["sub"]):
    return gateway.ask("POST", "/v1/events", json.dumps(post(user, "hello")), {"Authorization": f"Bearer {text}"})[0]


@pytest.mark.parametrize("name", [None, "rsa", "ec", "rsa-in-set", "ec-in-set", "firebase"])
def test_a_jwt_is_valid_for_its_user_only(gateway, keys, name):
    text = token(keys.get(name, SECRET), aud=["other", "social"])
    assert (status(gateway, text), status(gateway, text, "bob")) == (200, 403)
    head, _, signature = text.split(".")
    assert status(gateway, ".".join([head, token(sub="bob").split(".")[1], signature]), "bob") == 401


def test_other_tokens_are_refused(gateway, keys):
    wrong = [
        token(iss="https://other.example"),
        token(iss=None),
        token(aud="other"),
        token(aud=None),
        token(exp=time.time() - 2),
        token(exp=None),
        token(exp="never"),
        token(nbf=time.time() + 600),
        token(nbf="9999999999"),
        token(sub=None),
        token(sub=""),
        token(sub=[7]),
        token(b"another secret of enough length"),
        token(keys["next"]),
        token(keys["rsa"].pem),
        token(header={"crit": ["x"]}),
        token(header={"alg": "none"}).rsplit(".", 1)[0] + ".",
        token(header={"alg": "RS256"}),
        "a.b.c",
        "..",
    ]
    assert [status(gateway, text) for text in wrong] == [401] * len(wrong)
    assert gateway.ask("GET", "/v1/search")[0] == 401
    assert "refused a JWT, because" in gateway.log.read_text()


def test_users_may_be_numbers_and_nobody_becomes_a_server(gateway):
    assert [status(gateway, token(sub=sub), "7") for sub in (7, "7", "any")] == [200, 200, 403]
    assert status(gateway, token(sub=2**64 - 1), str(2**64 - 1)) == 200


def test_our_own_tokens_still_work(gateway, scratch):
    made = subprocess.run(
        [PLATFORM, "token", "--user", CLAIMS["sub"], "--data-dir", scratch], capture_output=True, text=True, check=True
    )
    assert status(gateway, made.stdout.strip()) == 200


def test_keys_are_rotated_without_a_restart(gateway, keys, scratch):
    usual = (scratch / "jwks.json").read_text()
    (scratch / "jwks.json").write_text(json.dumps({"keys": [keys["next"].web_key()]}))
    new = token(keys["next"])
    until(lambda: status(gateway, new) == 200, 30, "the new key is read")
    assert status(gateway, token(keys["ec-in-set"])) == 401
    (scratch / "jwks.json").write_text(usual)
    old = token(keys["ec-in-set"])
    until(lambda: status(gateway, old) == 200, 30, "the other tests' keys are back")
    assert status(gateway, new) == 401


def test_wrong_options_are_explained(gateway, keys, scratch):
    for options, cause in [
        (["--jwt-key", scratch / "keys.pem"], "--jwt-issuer"),
        (["--jwt-key", keys["rsa"].path, *RULES], "private key"),
        (["--jwt-secret", scratch / "keys.pem", *RULES], "--jwt-key"),
        (["--jwt-key", scratch / "secret", *RULES], "--jwt-secret"),
        (["--jwt-key", scratch / "missing", *RULES], "No such file"),
    ]:
        words = [PLATFORM, "gateway", "--port", free_port(), "-b", gateway.words[5], "--data-dir", scratch, *options]
        ended = subprocess.run(list(map(str, words)), capture_output=True, text=True, timeout=30, check=False)
        assert ended.returncode != 0 and cause in ended.stderr, ended.stderr


@pytest.mark.parametrize("path", ["search?q=guess", "users/ada/notifications", "users/ada/unread"])
def test_responses_that_depend_on_hidden_texts_are_padded(gateway, path):
    """A lower bound, so a slow machine cannot fail it."""
    headers = {"Authorization": f"Bearer {token(sub='ada')}"}
    for _ in range(5):
        began = time.monotonic()
        assert gateway.ask("GET", f"/v1/{path}", None, headers)[0] == 200
        assert time.monotonic() - began >= 0.025
