"""Uses the Python library's listeners, middleware, coroutines and shutdown.

groups/programs/libraries.ts describes its arguments and environment. One line a step: "ok NAME" or "FAIL NAME: WHY".
"""

import asyncio
import json
import os
import queue
import socket
import sys
import time
import urllib.request
from wsgiref.util import setup_testing_defaults

from quorate import ASGIMiddleware, Client, Instance, QuorateError, WSGIMiddleware
from quorate.gunicorn import worker_abort, worker_exit  # noqa: F401

namespace = sys.argv[1]
opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def api(method, path, body=None):
    headers = {"Authorization": f"Bearer {os.environ['QUORATE_TOKEN']}", "Content-Type": "application/json"}
    url = f"http://{os.environ['QUORATE_ENDPOINTS']}/api/v1/{path}"
    with opener.open(urllib.request.Request(url, body and json.dumps(body).encode(), headers, method=method)) as reply:
        return json.load(reply)


def equal(actual, expected):
    if actual != expected:
        raise AssertionError(f"{actual!r} is not {expected!r}")


def until(what, probe):
    deadline = time.monotonic() + 60
    while not probe():
        if time.monotonic() > deadline:
            raise AssertionError(f"timed out waiting until {what}")
        time.sleep(0.02)


def reasons():
    equal(QuorateError("why", 404, reason="REASON").reason, "REASON")
    with Client() as client:
        try:
            equal(client.service(f"{namespace}/none").pick(), "an error")
        except QuorateError as error:
            equal(error.reason, "NO_INSTANCE")


def listeners():
    name, values = f"{namespace}/heard", queue.Queue()
    api("PUT", f"documents/{name}", {"value": {"text": "1"}})
    client = Client(handle_signals=False)
    remove = client.watch(name, int).on_change(listener=values.put)
    api("PUT", f"documents/{name}", {"value": {"text": "2"}})
    equal(values.get(timeout=60), 2)
    remove()
    client.count(calls=2, errors=1)
    client.drain(timeout=60)
    client.close(timeout=60)


def wsgi():
    def app(environ, start_response):
        start_response("200 OK", [])
        return [b"hello"]

    environ = {}
    setup_testing_defaults(environ)
    with Client() as client:
        equal([*WSGIMiddleware(app=app, client=client)(environ, lambda *_: None)], [b"hello"])


async def coroutines():
    listener = socket.create_server(("127.0.0.1", 0))
    me = Instance(f"{namespace}/async", *listener.getsockname())
    client = Client(me)
    await client.aregister()
    await asyncio.to_thread(until, "it is usable", lambda: api("GET", f"services/{me.service}?usable")["instances"])
    equal((await client.awatch("cached/limit", int, cache_file=None)).value, 42)
    service = client.service(me.service)
    async with service.acall() as instance:
        equal((instance, await service.apick()), (me, me))

    async def app(scope, receive, send):
        await send({"type": "http.response.start", "status": 200, "headers": []})
        await send({"type": "http.response.body"})

    sent, scope = asyncio.Queue(), {"type": "http", "method": "GET", "path": "/", "headers": []}
    await ASGIMiddleware(app=app, client=client)(scope, asyncio.Queue().get, sent.put)
    equal(sent.get_nowait()["status"], 200)
    await client.adrain(timeout=60)
    equal(api("GET", f"services/{me.service}")["instances"], [])
    await client.aclose(timeout=60)


failed = 0
for step in (reasons, listeners, wsgi, coroutines):
    try:
        if coroutine := step():
            asyncio.run(coroutine)
        print("ok", step.__name__, flush=True)
    except Exception as error:
        failed += 1
        print(f"FAIL {step.__name__}: {error!r}", flush=True)
print("end", failed)
