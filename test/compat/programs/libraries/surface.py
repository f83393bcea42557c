"""Uses the Python library's registration, documents and services.

groups/programs/libraries.ts describes its arguments and environment. One line a step: "ok NAME" or "FAIL NAME: WHY".
"""

import dataclasses
import json
import logging
import os
import signal
import ssl
import sys
import threading
import time
import urllib.request
from http.server import BaseHTTPRequestHandler
from pathlib import Path

import quorate
from quorate import Client, Document, Instance, QuorateError, Service

namespace, ca_file = sys.argv[1:]
endpoint, token, port = os.environ["QUORATE_ENDPOINTS"], os.environ["QUORATE_TOKEN"], int(os.environ["PORT"])
opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
logged = []


class Collector(logging.Handler):
    def emit(self, record):
        logged.append(record)


logging.getLogger("quorate").addHandler(Collector(logging.WARNING))


def api(method, path, body=None):
    headers = {"Authorization": f"Bearer {token}", "Content-Type": "application/json"}
    data = body and json.dumps(body).encode()
    with opener.open(urllib.request.Request(f"http://{endpoint}/api/v1/{path}", data, headers, method=method)) as reply:
        return reply.read().decode()


def put(key, text):
    api("PUT", f"documents/{namespace}/{key}", {"value": {"text": text}})


def instances(service):
    return json.loads(api("GET", f"services/{namespace}/{service}"))["instances"]


def equal(actual, expected):
    if actual != expected:
        raise AssertionError(f"{actual!r} is not {expected!r}")


def raises(kind, call):
    try:
        call()
    except kind as error:
        return error
    raise AssertionError(f"no {kind.__name__} was raised")


def until(what, probe):
    deadline = time.monotonic() + 60
    while not probe():
        if time.monotonic() > deadline:
            raise AssertionError(f"timed out waiting until {what}")
        time.sleep(0.02)


def exports():
    equal({"Client", "Document", "Instance", "QuorateError", "Service"} - set(quorate.__all__), set())
    equal((Path(quorate.__file__).parent / "py.typed").exists(), True)


def errors():
    error = QuorateError(message="why", status=404)
    equal((isinstance(error, Exception), str(error), error.status), (True, "why", 404))
    equal((QuorateError("why").status, QuorateError("why", 412).status), (None, 412))
    raises(ValueError, lambda: Client(token="a", token_file="b"))
    with Client() as client:
        raises(ValueError, client.register)
    equal(raises(QuorateError, lambda: client.service(f"{namespace}/late")).status, None)
    with Client(Instance(f"{namespace}/denied", "127.0.0.1", 9), token="wrong") as client:
        equal(raises(QuorateError, client.register).status, 401)
        equal(raises(QuorateError, lambda: client.watch(f"{namespace}/denied", int)).status, 401)
        equal(raises(QuorateError, client.service(f"{namespace}/denied").pick).status, 401)


def instance():
    me = Instance("a/b", "::1", 80)
    equal((me.id, me.zone, me.version, me.weight, me.metadata, me.authority), ("1-80", "", "", 100, {}, "[::1]:80"))
    me = Instance("a/b", "host", 80, "i", "z", "v", 7, {"k": "v"})
    same = Instance(
        service="a/b", address="host", port=80, id="i", zone="z", version="v", weight=7, metadata={"k": "v"}
    )
    equal((me, hash(me), me.authority), (same, hash(same), "host:80"))
    equal(dataclasses.replace(me, port=81).port, 81)
    raises(AttributeError, lambda: setattr(me, "port", 81))
    equal(Instance.from_env(service="a/b"), Instance("a/b", "127.0.0.1", port, f"127.0.0.1-{port}", "eu-1", "1.2.3"))


def connecting():
    put("connect", "1")
    Path("token").write_text(f"{token}\n")
    for settings in (
        {"endpoints": endpoint, "token": token},
        {"endpoints": ["127.0.0.1:1", f"http://{endpoint}"], "token_file": "token"},
        {"endpoints": f"127.0.0.1:1,{endpoint}", "token_file": Path("token")},
        {"tls": ssl.create_default_context(cafile=ca_file)},
    ):
        with Client(None, **settings) as client:
            equal(client.watch(f"{namespace}/connect", int).value, 1)


def documents():
    put("limit", "1")
    with Client() as client:
        limit: Document[int] = client.watch(name=f"{namespace}/limit", parse=int, cache_file="cache")
        equal((isinstance(limit, Document), Document[int] is not None, limit.value), (True, True, 1))
        put("limit", "2")
        until("the change is applied", lambda: limit.value == 2)
        logged.clear()
        put("limit", "many")
        until("the rejection is reported", lambda: "ValueError" in api("GET", f"consumers/{namespace}/limit"))
        equal((limit.value, bool(logged)), (2, True))
        limit.close()
    with Client(token="wrong") as client:
        equal(client.watch(f"{namespace}/limit", int, cache_file=Path("cache")).value, 2)


def discovery():
    name = f"{namespace}/web"
    first = Instance(name, "127.0.0.1", 9, "first", "eu-1", "v1", 7, {"lane": "blue"})
    second = Instance(name, "127.0.0.1", 10, zone="eu-1", weight=7)
    with Client() as consumer:
        equal(raises(QuorateError, consumer.service(f"{namespace}/none").pick).status, None)
        with Client(instance=first) as one, Client(second) as two:
            one.register()
            two.register()
            web = consumer.service(name=name)
            equal((isinstance(web, Service), web is consumer.service(name)), (True, True))
            equal({web.pick() for _ in range(10)}, {first, second})
            web.eject(instance=second)
            equal({web.pick() for _ in range(10)}, {first})
            one.close()
            equal([each["id"] for each in instances("web")], [second.id])
        equal(instances("web"), [])


def serving():
    class Handler(BaseHTTPRequestHandler):
        def do_GET(self):
            self.send_response(200)
            self.end_headers()
            self.wfile.write(b"hello")

    me, replies = Instance.from_env(f"{namespace}/served"), []

    def call_and_stop():
        try:
            until("the server is registered", lambda: instances("served"))
            replies.append(opener.open(f"http://{me.authority}/").read())
        finally:
            os.kill(os.getpid(), signal.SIGTERM)

    threading.Thread(target=call_and_stop, daemon=True).start()
    Client(me).serve(handler=Handler)
    equal((replies, instances("served")), ([b"hello"], []))


failed = 0
for step in (exports, errors, instance, connecting, documents, discovery, serving):
    try:
        step()
        print("ok", step.__name__, flush=True)
    except Exception as error:
        failed += 1
        print(f"FAIL {step.__name__}: {error!r}", flush=True)
print("end", failed)
