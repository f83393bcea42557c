"""A member that serves what a test gives it, and records every request."""

import base64
import json
import threading
import time
import unittest
from contextlib import suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import quorate


def until(condition, seconds=30):
    end = time.monotonic() + seconds
    while not (result := condition()):
        if time.monotonic() > end:
            raise AssertionError("the condition did not become true")
        time.sleep(0.01)
    return result


class FakeMember(ThreadingHTTPServer):
    def __init__(self):
        super().__init__(("127.0.0.1", 0), _Handler)
        self.endpoint = f"127.0.0.1:{self.server_port}"
        self.changed = threading.Condition()
        self.updates = {}
        self.woken = set()
        self.requests = []
        self.connections = 0
        self.is_silent = False
        self.is_drained = True
        self.stale_ms = 0
        threading.Thread(target=self.serve_forever, args=(0.01,), daemon=True).start()

    def publish(self, name, **update):
        with self.changed:
            self.updates[name] = {"name": name, "tag": str(time.monotonic_ns()), **update}
            self.changed.notify_all()

    def put(self, name, text, version=1):
        self.publish(name, version=version, revision=version, value=base64.b64encode(text.encode()).decode())

    def list(self, name, **shares):
        fields = {"address": "127.0.0.1", "port": 1, "zone": "", "version": "", "weight": 1, "metadata": {}}
        self.publish(name, instances=[{**fields, "id": id, "share": n, "standby": False} for id, n in shares.items()])

    def bodies(self, action):
        return [body for _, path, body in self.requests if path.endswith(action)]

    def respond(self, path, body):
        process = path.rpartition("/")[0]
        with self.changed:
            if path.endswith("/wake"):
                self.woken.add(process)
                self.changed.notify_all()
                return {"known": True}
            if path.endswith("/poll"):
                self.changed.wait_for(
                    lambda: process in self.woken or any(self._news(body).values()), body["waitMs"] / 1000
                )
                self.woken.discard(process)
                return self._news(body) | {"staleMs": self.stale_ms}
        return {"lease": "1", "done": self.is_drained, "missing": [], "remainingMs": 0}

    def handle_error(self, request, client_address):
        pass

    def _news(self, poll):
        def news(reports):
            known = [(self.updates[each["name"]], each) for each in reports if each["name"] in self.updates]
            return [update for update, report in known if update["tag"] != report["tag"]]

        return {kind: news(poll[kind]) for kind in ("documents", "services")}


class _Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def setup(self):
        super().setup()
        self.server.connections += 1

    def do_POST(self):
        body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        self.server.requests.append((self.command, self.path, body))
        content = json.dumps(self.server.respond(self.path, body)).encode()
        if not self.server.is_silent:
            with suppress(OSError):
                self.wfile.write(b"HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n%s" % (len(content), content))

    do_PUT = do_DELETE = do_POST

    def log_message(self, *args):
        pass


class MemberTest(unittest.TestCase):
    def setUp(self):
        self.member = FakeMember()
        self.addCleanup(self.member.server_close)
        self.addCleanup(self.member.shutdown)
        self.member.put("demo/app", "one")

    def client(self, **options):
        me = quorate.Instance("demo/web", "127.0.0.1", 1)
        client = quorate.Client(me, **({"endpoints": self.member.endpoint} | options))
        self.addCleanup(client.close, 1)
        return client

    def reported(self, **fields):
        """Waits until the latest poll has these fields for its first document."""
        return until(lambda: fields.items() <= self.member.bodies("/poll")[-1]["documents"][0].items())
