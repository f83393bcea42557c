"""The contract's test program. ../../program.ts describes its commands and its server."""

import asyncio
import json
import logging
import os
import socketserver
import sys
import threading
import time
from http.server import BaseHTTPRequestHandler
from urllib.parse import parse_qsl, urlsplit
from urllib.request import urlopen

import quorate

logging.basicConfig(level=logging.INFO)


def parse(body):
    if body.startswith(b"invalid"):
        raise ValueError("the value is invalid")
    return body.decode()


def plan_of(query, upload=None):
    print(f"handling {query}", file=sys.stderr)
    plan = dict(parse_qsl(query))
    if plan.get("mode") == "read" and upload:
        raise RuntimeError(f"the body is {upload.read(100)}")
    if plan.get("mode") == "decode" and upload:
        json.loads(upload.read(7))
    if plan.get("mode") == "throw":
        raise RuntimeError("the handler failed")
    return plan.get("mode"), int(plan.get("status", 200)), int(plan.get("ms", 0)) / 1000


def body_of(mode, seconds):
    yield b"."
    if mode == "break":
        raise RuntimeError("the body failed")
    for _ in range(int(seconds * 5) if mode == "stream" else 0):
        time.sleep(0.2)
        yield b"."


class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        mode, status, seconds = plan_of(urlsplit(self.path).query, self.rfile)
        time.sleep(0 if mode == "stream" else seconds)
        self.send_response(status)
        self.end_headers()
        self.wfile.writelines(body_of(mode, seconds))


class Body:
    def __init__(self, chunks, query):
        self.chunks, self.query = chunks, query

    def __iter__(self):
        return self.chunks

    def close(self):
        print(f"closed the body of {self.query}", file=sys.stderr)


def wsgi(environ, start_response):
    mode, status, seconds = plan_of(environ["QUERY_STRING"], environ["wsgi.input"])
    time.sleep(0 if mode == "stream" else seconds)

    def lazily():
        start_response(f"{status} Status", [])
        yield from body_of(mode, seconds)

    if environ["PATH_INFO"] == "/lazy":
        return Body(lazily(), environ["QUERY_STRING"])
    start_response(f"{status} Status", [])
    return Body(body_of(mode, seconds), environ["QUERY_STRING"])


async def asgi(scope, receive, send):
    mode, status, seconds = plan_of(scope["query_string"].decode())
    if mode in ("wait", "read"):
        while (await receive())["type"] != "http.disconnect":
            pass
        if mode == "read":
            raise RuntimeError("the body is incomplete")
        return
    while mode == "decode" and (await receive()).get("more_body"):
        pass
    await asyncio.sleep(0 if mode == "stream" else seconds)
    await send({"type": "http.response.start", "status": status})
    chunks = body_of(mode, seconds)
    while chunk := await asyncio.to_thread(next, chunks, None):
        await send({"type": "http.response.body", "body": chunk, "more_body": True})
    await send({"type": "http.response.body"})


def get(url, timeout):
    if os.environ["CALLER"] == "urllib":
        with urlopen(url, timeout=timeout) as response:
            return response.read().decode()
    import requests

    response = requests.get(url, timeout=timeout)
    response.raise_for_status()
    return response.text


def in_background(target):
    threading.Thread(target=target, daemon=True).start()


class Program:
    def __init__(self):
        self.documents, self.values, self.resumed = {}, [], threading.Event()
        self.finished_values = []

    def connect(self, service="", id="", weight=7, endpoints=None, token="", cacheDir="", graceMs=0):
        self.me = me = quorate.Instance.from_env(service) if service else None
        if id:
            self.me = quorate.Instance(me.service, me.address, me.port, id, weight=weight, metadata={"tier": "gold"})
        self.grace = {"grace": graceMs / 1000} if graceMs else {}
        self.client = quorate.Client(self.me, endpoints=endpoints, token=token, cache_dir=cacheDir)
        self.held = {}

    def id(self):
        return self.me.id

    def register(self):
        self.client.register()

    def watch(self, name, file=None):
        self.documents[name] = self.client.watch(name, parse, cache_file=file)
        return self.value(name)

    def value(self, name):
        return self.documents[name].value

    def unwatch(self, name):
        self.documents[name].close()

    def listen(self, name):
        def listener(value):
            self.values.append(self.value(name))
            if value == "unusable":
                raise RuntimeError("the listener failed")
            if value == "slow":
                self.resumed.wait()
            self.finished_values.append(value)

        self.unlisten = self.documents[name].on_change(listener)

    def heard(self):
        return self.values

    def finished(self):
        return self.finished_values

    def resume(self):
        self.resumed.set()

    def follow(self, name):
        self.held = {name: self.client.service(name)}

    def pick(self, name, times):
        return [(self.held.get(name) or self.client.service(name)).pick().id for _ in range(times)]

    def call(self, name, path, timeoutMs):
        with self.client.service(name).call() as peer:
            return get(f"http://{peer.authority}{path}", timeoutMs / 1000)

    def count(self, calls, errors):
        self.client.count(calls, errors)

    def serve(self, server):
        if server == "werkzeug":
            from werkzeug.serving import make_server

            app = quorate.WSGIMiddleware(wsgi, self.client)
            in_background(make_server(self.me.address, self.me.port, app, threaded=True).serve_forever)
        elif server == "hidden socket":
            from types import SimpleNamespace
            from wsgiref.simple_server import WSGIServer, make_server

            class Threaded(socketserver.ThreadingMixIn, WSGIServer):
                request_queue_size = 128

            app = quorate.WSGIMiddleware(wsgi, self.client)

            def without_socket(environ, start_response):
                return app(environ | {"wsgi.input": SimpleNamespace(read=environ["wsgi.input"].read)}, start_response)

            in_background(make_server(self.me.address, self.me.port, without_socket, Threaded).serve_forever)
        elif server == "uvicorn":
            import uvicorn

            app = quorate.ASGIMiddleware(asgi, self.client)
            in_background(lambda: uvicorn.run(app, port=self.me.port, lifespan="off", log_config=None))
        elif server == "HTTP/2":
            from hypercorn.asyncio import serve
            from hypercorn.config import Config

            app, config = quorate.ASGIMiddleware(asgi, self.client), Config.from_mapping(bind=self.me.authority)
            in_background(lambda: asyncio.run(serve(app, config, shutdown_trigger=asyncio.Future, mode="asgi")))
        else:
            # The built-in server needs the main thread.
            print("{}", flush=True)
            in_background(self.run)
            self.client.serve(Handler, **self.grace)
            sys.exit()

    def drain(self):
        self.client.drain()

    def close(self, timeoutMs=None):
        self.client.close(timeoutMs and timeoutMs / 1000)

    def threads(self):
        return [each.name for each in threading.enumerate() if each is not threading.main_thread()]

    def end(self, how):
        if how == "uncaught":
            raise RuntimeError("a secret")
        if how == "close":
            self.client.close()
        elif how != "return":
            with self.client:
                if how == "failure":
                    raise RuntimeError("a secret")
                if how == "status":
                    sys.exit(3)
        sys.exit()

    def run(self):
        # A daemon thread that holds the lock of a buffered stream would make the interpreter's shutdown fail.
        for line in sys.stdin.buffer.raw:
            arguments = json.loads(line)
            command = arguments.pop("command")
            try:
                reply = {"result": getattr(self, command)(**arguments)}
            except Exception as error:
                if command == "end":
                    raise
                reply = {"error": str(error), "reason": error.reason if isinstance(error, quorate.QuorateError) else ""}
            print(json.dumps(reply), flush=True)


Program().run()
