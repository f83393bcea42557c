import json
from http.server import BaseHTTPRequestHandler
from urllib.request import urlopen

import quorate


def parse(body: bytes) -> str:
    message = json.loads(body)["message"]
    if not isinstance(message, str) or not message:
        raise ValueError("message must be a non-empty string")
    return message


class Handler(BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        body = f"{message.value} from {me.id}".encode()
        if self.path.startswith("/call/"):
            peer = client.service(self.path.removeprefix("/call/")).pick()
            body = urlopen(f"http://{peer.authority}/", timeout=10).read()
        self.send_response(200)
        self.end_headers()
        self.wfile.write(body)


me = quorate.Instance.from_env("demo/greeter")
with quorate.Client(me, cache_dir=f"{me.port}.services") as client:
    message = client.watch(f"{me.service}.json", parse, cache_file=f"{me.port}.cache")
    client.serve(Handler)
