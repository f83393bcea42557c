"""A web service that registers with Quorate, discovers its peers and follows a configuration document."""

import json
import logging
import os
import signal
import sys
import threading
import time
from dataclasses import dataclass
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from quorate import Client, DocumentWatch, Registration, ServiceWatch


@dataclass(frozen=True)
class Settings:
    message: str


def parse_settings(body):
    if body is None:
        return Settings(message="Hello")
    document = json.loads(body)
    message = document.get("message") if isinstance(document, dict) else None
    if not isinstance(message, str) or not message:
        raise ValueError("message must be a non-empty string")
    return Settings(message)


class Server(ThreadingHTTPServer):
    """Serves from a background thread, so that it keeps responding while the instance drains."""

    daemon_threads = False  # Finish the requests in flight before exiting.

    def __enter__(self):
        threading.Thread(target=self.serve_forever, daemon=True).start()
        return self

    def __exit__(self, *exc_info):
        self.shutdown()
        self.server_close()


def handler_for(settings, greeters):
    class Handler(BaseHTTPRequestHandler):
        timeout = 5

        def do_GET(self):
            peers = sorted(f"{each['address']}:{each['port']}" for each in greeters.instances)
            body = json.dumps({"message": settings.value.message, "peers": peers}).encode()
            self.send_response(200)
            self.send_header("Content-Type", "application/json")
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

        def log_request(self, *args):
            pass

    return Handler


def main():
    logging.basicConfig(level=logging.INFO, format="%(asctime)s %(levelname)s %(message)s")
    # SystemExit unwinds the with blocks below, which drains and deregisters the instance.
    for signum in (signal.SIGTERM, signal.SIGINT):
        signal.signal(signum, lambda *_: sys.exit())

    address = os.environ.get("ADDRESS", "127.0.0.1")
    port = int(os.environ.get("PORT", "8080"))
    instance_id = f"greeter-{address}-{port}"

    endpoints = os.environ.get("QUORATE_ENDPOINTS", "127.0.0.1:7101,127.0.0.1:7102,127.0.0.1:7103")
    client = Client(endpoints, os.environ.get("QUORATE_TOKEN", ""))

    consumer = {"service": "demo/greeter", "instance": instance_id}
    with (
        DocumentWatch(client, "demo", "greeter.json", consumer, parse_settings) as settings,
        ServiceWatch(client, "demo", "greeter") as greeters,
    ):
        settings.ready.wait()
        with (
            Server((address, port), handler_for(settings, greeters)),
            Registration(client, "demo", "greeter", instance_id, address, port),
        ):
            logging.info("listening on %s:%d", address, port)
            while True:
                time.sleep(60)


if __name__ == "__main__":
    main()
