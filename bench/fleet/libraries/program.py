"""Runs the programs of a plan in this process, each with its own client. See libraries.ts."""

import json
import sys
import threading
import time
from contextlib import suppress

import quorate


def start(plan):
    client = quorate.Client(quorate.Instance(plan["service"], plan["address"], 8080, plan["id"], plan["zone"]))
    client.watch(plan["document"], json.loads)
    client.register()
    for service in [client.service(name) for name in plan["services"]]:
        with suppress(quorate.QuorateError):
            service.pick()


# Thousands of threads that each ask for the GIL every 5 ms would leave no time for work.
sys.setswitchinterval(1)
plans = json.loads(sys.stdin.readline())
began, threads = time.monotonic(), []
for plan in plans:
    time.sleep(max(0, began + plan["atMs"] / 1000 - time.monotonic()))
    threads.append(threading.Thread(target=start, args=(plan,)))
    threads[-1].start()
for thread in threads:
    thread.join()
print("started", flush=True)
sys.stdin.read()
