import os
import time
from urllib.request import urlopen

client.service("demo/greeter")
plain_greet = greet


def greet(route):
    if route == "/do/crash":
        os._exit(1)
    if route == "/do/error":
        raise ValueError("a bad value")
    if route.startswith("/call/"):
        with client.service(route.removeprefix("/call/")).call() as peer:
            return urlopen(f"http://{peer.authority}/", timeout=10).read().decode()
    if route == "/do/slow":
        open("slow-job-started", "w").close()
    time.sleep({"/do/slow": 12, "/do/brief": 0.5}.get(route, 0))
    return plain_greet()
