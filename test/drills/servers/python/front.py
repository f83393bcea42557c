"""Runs a job runner with a Redis of its own, and turns the drill's requests into jobs: front.py RUNNER COMMAND...

It follows no document, so all that a release learns comes from the runner.
"""

import itertools
import os
import signal
import subprocess
import sys
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import quorate
from redis import Redis

runner, *command = sys.argv[1:]
me = quorate.Instance.from_env("demo/greeter")
path = os.path.abspath(f"redis-{os.getpid()}")
url = f"{'unix' if runner == 'RQ' else 'redis+socket'}://{path}"
has_slow_request = threading.Event()

if runner == "RQ":
    from rq import Queue

    queue = Queue(connection=Redis.from_url(url))

    def run(route):
        job = queue.enqueue("jobs.greet", route)
        while job.get_status() not in ("finished", "failed"):
            time.sleep(0.1)
        return job.return_value()
else:
    from celery import Celery

    celery = Celery(broker=url, backend=url)

    def run(route):
        result = celery.send_task("jobs.greet", [route])
        while not result.ready():
            time.sleep(0.1)
        return result.result if result.successful() else None


def keep_busy():
    """A job for every request would overload the host. Some children poll before they end, and some do not."""
    global greeting
    for route in itertools.cycle(["/", "/", "/do/brief"]):
        greeting = run(route)
        time.sleep(0.2)


def stop_worker(*_):
    """A runner that stops finishes only the jobs that it has started, and a request would wait forever for any other."""
    while has_slow_request.is_set() and not os.path.exists("slow-job-started"):
        time.sleep(0.05)
    worker.terminate()


class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        if self.path == "/do/slow":
            has_slow_request.set()
        result = greeting if self.path == "/" else run(self.path)
        self.send_response(200 if result else 500)
        self.end_headers()
        self.wfile.write(f"{result} from {me.id}".encode())


redis = subprocess.Popen(["redis-server", "--port", "0", "--unixsocket", path, "--save", "", "--loglevel", "warning"])
while not os.path.exists(path):
    time.sleep(0.05)
worker = subprocess.Popen(command, env=os.environ | {"REDIS_URL": url, "QUORATE_CONSUMER": me.id})
greeting = run("/")
server = ThreadingHTTPServer((me.address, me.port), Handler)
server.daemon_threads = False
for task in (keep_busy, server.serve_forever):
    threading.Thread(target=task, daemon=True).start()
signal.signal(signal.SIGTERM, stop_worker)
with quorate.Client(me) as client:
    client.register()
    # A request's thread can take the signal, and Python runs the handler only once this thread wakes up.
    while worker.poll() is None:
        time.sleep(0.1)
server.shutdown()
server.server_close()
redis.terminate()
