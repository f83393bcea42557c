"""See shop.ts."""

import os
import sys
from http.client import HTTPConnection
from http.server import BaseHTTPRequestHandler
from urllib.parse import urlsplit

import quorate

backend = urlsplit(os.environ["BACKEND"])
# A new connection for every request would overload the drill.
idle = []


def query(path):
    try:
        connection = idle.pop()
    except IndexError:
        connection = HTTPConnection(backend.netloc)
    connection.request("GET", f"{backend.path}/{document.value}{path}")
    response = connection.getresponse()
    response.read()
    idle.append(connection)
    return response.status


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_GET(self):
        self.send_response_only(query(self.path))
        self.send_header("Content-Length", "0")
        self.end_headers()


service = os.environ.get("QUORATE_SERVICE")
client = quorate.Client(quorate.Instance.from_env(service) if service else None)
document = client.watch(os.environ["DOCUMENT"], bytes.decode)
if service:
    client.serve(Handler)
else:
    sys.exit(0 if query("/") == 200 else 1)
