"""Multiplies two numbers, and registers itself with Consul on request.

python provider.py PORT
"""

import sys
import time

import consul
import requests
from flask import abort

from web import factors, json_object, new_app, serve

# How many seconds to retry while Consul is unavailable, as during a failover.
PATIENCE = 5

app = new_app("provider")


@app.post("/compute")
def compute() -> dict[str, float]:
    x, y = factors()
    return {"result": x * y}


@app.get("/health")
def health() -> dict[str, str]:
    return {"status": "ok"}


@app.post("/register")
def register() -> dict[str, str]:
    body = json_object()
    name, port = body.get("service_name"), body.get("service_port")
    if not isinstance(name, str) or not name.strip():
        abort(400, "service_name must be the name of a service.")
    if type(port) is not int or not 0 < port < 65536:
        abort(400, "service_port must be a port, 1 to 65535.")
    return {"id": register_at_consul(name, port)}


def register_at_consul(name: str, port: int) -> str:
    # Each instance needs a unique ID, or it would replace the previous one.
    service_id = f"{name}-{port}"
    check = consul.Check.http(f"http://127.0.0.1:{port}/health", interval="1s", timeout="5s", deregister="1m")
    give_up = time.monotonic() + PATIENCE
    while True:
        try:
            consul.Consul().agent.service.register(
                name, service_id=service_id, address="127.0.0.1", port=port, check=check
            )
            return service_id
        except requests.ConnectionError:
            reason = "it does not answer"
        except consul.ConsulException as error:
            reason = str(error)
        if time.monotonic() > give_up:
            abort(503, f"Consul has not taken the registration: {reason}.")
        time.sleep(0.1)


if __name__ == "__main__":
    serve(app, int(sys.argv[1]))
