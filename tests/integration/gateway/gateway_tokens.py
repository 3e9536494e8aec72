"""User tokens of an identity provider: keys made and used by openssl, published in a file that changes.

    gateway_tokens.py GATEWAY NODE [NAME …]        only the tests with these names
"""
import json
import os
import pathlib
import subprocess
import time

import harness  # noqa: F401
from clusters.gateway import run_gateway_tests
from gateway_harness import base64url

ISSUER = "https://login.shop.example/"


def openssl(*args, data=None):
    return subprocess.run(["openssl", *args], input=data, stdout=subprocess.PIPE, stderr=subprocess.PIPE,
                          check=True).stdout


def raw_ecdsa(der):
    """r and s of 32 bytes each, as RFC 7518 has them."""
    numbers, at = b"", 2
    for _ in range(2):
        size = der[at + 1]
        numbers += der[at + 2:at + 2 + size].lstrip(b"\0").rjust(32, b"\0")
        at += 2 + size
    return numbers


class Key:
    def __init__(self, stage, alg, kid):
        self.alg, self.kid = alg, kid
        self.file = stage.path(f"{kid}.pem")
        openssl("genpkey", "-out", self.file,
                *{"RS256": ["-algorithm", "RSA", "-pkeyopt", "rsa_keygen_bits:2048"],
                  "ES256": ["-algorithm", "EC", "-pkeyopt", "ec_paramgen_curve:P-256"]}[alg])

    def jwk(self):
        if self.alg == "RS256":
            modulus = openssl("rsa", "-in", self.file, "-noout", "-modulus").strip().partition(b"=")[2]
            numbers = {"kty": "RSA", "n": base64url(bytes.fromhex(modulus.decode())), "e": "AQAB"}
        else:
            point = openssl("pkey", "-in", self.file, "-pubout", "-outform", "DER")[-64:]
            numbers = {"kty": "EC", "crv": "P-256", "x": base64url(point[:32]), "y": base64url(point[32:])}
        return {**numbers, "kid": self.kid, "use": "sig", "alg": self.alg}

    def token(self, user, **changes):
        claims = {"iss": ISSUER, "aud": ["shop", "other"], "sub": user, "exp": time.time() + 3600.5, **changes}
        text = ".".join(base64url(json.dumps(part).encode())
                        for part in ({"alg": self.alg, "typ": "at+jwt", "kid": self.kid, "x5t": "x"}, claims))
        signature = openssl("dgst", "-sha256", "-sign", self.file, data=text.encode())
        return text + "." + base64url(raw_ecdsa(signature) if self.alg == "ES256" else signature)


def publish(stage, *keys):
    """As a provider's keys are fetched: a new file takes the place of the old one."""
    with open(stage.path("next.json"), "w") as f:
        json.dump({"keys": [k.jwk() for k in keys]}, f)
    os.replace(stage.path("next.json"), stage.path("jwks.json"))


def start(stage, *options):
    stage.restart("--user-token-jwks-file", stage.path("jwks.json"), "--user-token-issuer", ISSUER,
                  "--user-token-audience", "shop", *options)


def ask(stage, token):
    """Status and, of a refusal, its reason."""
    answer = stage.call("GET", "/v1/orders?sale_id=open", headers={"Authorization": "Bearer " + token})
    return answer.status, (answer.json or {}).get("detail", "")


def test_tokens_of_a_provider(stage):
    rsa, curve = Key(stage, "RS256", "one"), Key(stage, "ES256", "two")
    publish(stage, rsa, curve)
    start(stage)
    for key in (rsa, curve):
        user = "user-" + key.kid
        answer = stage.call("POST", "/v1/orders", json.dumps(
            {"sale_id": "open", "lines": [{"sku": "A", "quantity": 1}]}).encode(), key="token-" + key.kid,
            headers={"Authorization": "Bearer " + key.token(user)})
        assert answer.status == 201 and answer.json["user_id"] == user, answer.body
    for changes, reason in (({"aud": "another"}, "audience"), ({"iss": "https://evil.example/"}, "issuer"),
                            ({"exp": time.time() - 10}, "expired"), ({"nbf": time.time() + 200}, "not valid yet")):
        status, detail = ask(stage, rsa.token("alice", **changes))
        assert status == 401 and reason in detail, detail
    assert stage.call("GET", "/v1/orders?sale_id=open", headers={  # of the shop itself, as before
        "Authorization": "Bearer " + stage.user_token("alice", iss=ISSUER, aud="shop")}).status == 200
    start(stage, "--user-token-leeway", "5m")
    assert ask(stage, rsa.token("alice", exp=time.time() - 10)) == (200, "")
    assert ask(stage, rsa.token("alice", nbf=time.time() + 200)) == (200, "")


def test_keys_change(stage):
    old, new = Key(stage, "RS256", "old"), Key(stage, "ES256", "new")
    publish(stage, old)
    start(stage)
    token = old.token("alice")
    assert ask(stage, token)[0] == 200
    status, detail = ask(stage, new.token("alice"))
    assert status == 401 and "kid" in detail
    publish(stage, new)
    stage.gateway.wait_for("user token keys have changed .*keys=1")
    assert ask(stage, new.token("alice"))[0] == 200
    assert ask(stage, token)[0] == 401, "a token is remembered longer than its key"


def test_a_broken_file_changes_nothing(stage):
    key, next_key = Key(stage, "RS256", "stays"), Key(stage, "RS256", "comes")
    publish(stage, key)
    start(stage)
    token = key.token("alice")
    for text, complaint in (('{"keys": [', "it is not JSON"), ('{"keys": []}', "it has no key")):
        with open(stage.path("jwks.json"), "w") as f:
            f.write(text)
        stage.gateway.wait_for(complaint)
        assert ask(stage, token)[0] == 200
    stage.gateway.reload("not reloaded")
    assert ask(stage, token)[0] == 200
    os.remove(stage.path("jwks.json"))
    stage.gateway.wait_for("no such file or directory")
    assert ask(stage, token)[0] == 200
    publish(stage, next_key)
    stage.gateway.wait_for("have changed")
    assert ask(stage, next_key.token("alice"))[0] == 200


def test_secret_is_changed(stage):
    """As http-api.md says, with a buyer who keeps the old token throughout."""
    path, old, new = pathlib.Path(stage.path("user.secret")), stage.user_secret, "n" * 40
    stage.restart()

    def use(*secrets):
        path.write_text("".join(secret + "\n" for secret in secrets))
        stage.gateway.reload()

    before, after = stage.user_token("alice"), stage.user_token("alice", secret=new)
    assert [ask(stage, token)[0] for token in (before, after)] == [200, 401]
    use(new, old)
    assert [ask(stage, token)[0] for token in (before, after)] == [200, 200]
    use(new)
    assert [ask(stage, token)[0] for token in (before, after)] == [401, 200]
    use(old)


def test_an_issuer_is_needed(stage):
    publish(stage, Key(stage, "ES256", "any"))
    run = subprocess.run([stage.gateway_path, "--check-config", "--cluster-key-file", stage.link_keys.gateway(),
                          "--user-token-jwks-file", stage.path("jwks.json")], stdout=subprocess.PIPE,
                         stderr=subprocess.STDOUT, text=True)
    assert run.returncode == 1 and "needs --user-token-issuer" in run.stdout, run.stdout


def prepare(stage):
    stage.put_sku("A", 1000)
    stage.put_sale("open", ["A"])


if __name__ == "__main__":
    run_gateway_tests(globals(), prepare)
