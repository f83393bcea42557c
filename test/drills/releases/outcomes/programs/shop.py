"""See shop.ts."""

import os
import sys
from http.client import HTTPConnection
from http.server import BaseHTTPRequestHandler
from urllib.parse import urlsplit

import quorate

backend = urlsplit(os.environ["BACKEND"])


def query(path):
    connection = HTTPConnection(backend.netloc)
    connection.request("GET", f"{backend.path}/{document.value}{path}")
    return connection.getresponse().status


class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response_only(query(self.path))
        self.end_headers()


service = os.environ.get("QUORATE_SERVICE")
client = quorate.Client(quorate.Instance.from_env(service) if service else None)
document = client.watch(os.environ["DOCUMENT"], bytes.decode)
if service:
    client.serve(Handler)
else:
    sys.exit(0 if query("/") == 200 else 1)
