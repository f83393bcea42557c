"""Calls the healthy instances of the service "compute" in round-robin order.

python consumer.py PORT
"""

import sys
import time

import requests
from flask import abort

from instances import Instance, Instances
from web import factors, new_app, serve

# Timeouts in seconds, for one attempt and for all attempts together.
TIMEOUT = 2
PATIENCE = 10

app = new_app("consumer")
instances = Instances("compute")


@app.get("/discover")
def discover() -> dict[str, list[Instance]]:
    return {"instances": instances.known}


@app.post("/compute")
def compute() -> dict[str, float | str]:
    x, y = factors()
    give_up = time.monotonic() + PATIENCE
    while time.monotonic() < give_up:
        for instance in instances.in_turn():
            try:
                return {"result": product(instance, x, y), "provider": instance["id"]}
            except requests.RequestException:
                continue  # Multiplication is idempotent, so retry on the next instance.
        time.sleep(0.1)
    abort(503, "No provider has answered.")


def product(instance: Instance, x: float, y: float) -> float:
    url = f"http://{instance['address']}:{instance['port']}/compute"
    answer = requests.post(url, json={"x": x, "y": y}, timeout=TIMEOUT)
    answer.raise_for_status()
    result: float = answer.json()["result"]
    return result


if __name__ == "__main__":
    instances.follow()
    serve(app, int(sys.argv[1]))
