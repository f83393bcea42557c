"""The variants of uWSGI and gevent, including those that cannot work, against a member that records every poll."""

import os
import signal
import socket
import ssl
import subprocess
import sys
import tempfile
import unittest
from contextlib import contextmanager, suppress
from http.client import HTTPConnection
from pathlib import Path
from urllib.request import urlopen

from fake_member import MemberTest, until

APP = """
import os, time, quorate
client = quorate.Client(quorate.Instance.from_env("demo/web"))
document = client.watch("demo/app", bytes.decode, cache_file="cache")

def respond(environ, start_response):
    time.sleep(float(environ["QUERY_STRING"] or 0))
    start_response("200 OK", [])
    return [f"{os.getpid()} {document.value}".encode()]

application = quorate.WSGIMiddleware(respond, client)
"""
PATCH = "from gevent import monkey; monkey.patch_all()\n"
SERVE = """
from gevent.pywsgi import WSGIServer
client.register()
WSGIServer(("127.0.0.1", int(os.environ["PORT"])), application).serve_forever()
"""
UWSGI = "uwsgi --http-socket 127.0.0.1:$PORT --module app --need-app --processes 2 --thunder-lock "
CERTIFICATE = "openssl req -x509 -nodes -subj /CN=member -addext subjectAltName=IP:127.0.0.1 -out crt -keyout key"
GUNICORN = "python3 -m gunicorn --bind 127.0.0.1:$PORT app "
# The application is loaded after the master was created, which it would not be if it were the configuration too.
PRELOADING = GUNICORN + "-k gevent --preload -c hooks.py"
HOOKS = """
def when_ready(server):
    client.register()
"""
# Hides an attribute of Gunicorn's master from the library.
WITHOUT = """
import sys
from gunicorn.arbiter import Arbiter

def hide(self, name):
    if name == "%s" and sys._getframe(1).f_globals["__name__"].startswith("quorate"):
        raise AttributeError(name)
    return object.__getattribute__(self, name)

Arbiter.__getattribute__ = hide
"""


class SetupTest(MemberTest):
    def start(self, command, app=APP):
        directory = tempfile.TemporaryDirectory(ignore_cleanup_errors=True)
        self.addCleanup(directory.cleanup)
        self.directory = Path(directory.name)
        (self.directory / "app.py").write_text(app)
        (self.directory / "log").touch()
        (self.directory / "hooks.py").write_text('when_ready = lambda server: __import__("app").when_ready(server)')
        with socket.create_server(("127.0.0.1", 0)) as probe:
            self.port = probe.getsockname()[1]
        own = {"PORT": str(self.port), "QUORATE_ENDPOINTS": self.member.endpoint, "HOME": directory.name}
        env = os.environ | own | {"PATH": f"{Path(sys.executable).parent}:{os.environ['PATH']}"}
        command = f"exec {command} </dev/null >log 2>&1"
        self.server = subprocess.Popen(command, shell=True, cwd=self.directory, env=env, start_new_session=True)
        self.addCleanup(self.kill)

    def kill(self):
        with suppress(ProcessLookupError):
            os.killpg(self.server.pid, signal.SIGKILL)
        self.server.wait()
        print(self.log()[-2000:])

    def log(self):
        return (self.directory / "log").read_text(errors="replace")

    def get(self, query="", timeout=10):
        with suppress(OSError), urlopen(f"http://127.0.0.1:{self.port}/?{query}", timeout=timeout) as response:
            return response.read().decode().split()

    def last_polls(self):
        return {path: body for _, path, body in self.member.requests if path.endswith("/poll")}.values()

    def confirmations(self):
        confirmed = [{"name": "demo/app", "tag": self.member.updates["demo/app"]["tag"]}]
        return sum(poll["documents"] == confirmed and not poll["leaving"] for poll in self.last_polls())

    def follows(self, command, app=APP, processes=2):
        self.start(command, app)
        until(self.get)
        self.member.put("demo/app", "two", 2)
        until(lambda: self.get() and self.confirmations() == processes)
        self.assertEqual({self.get()[1] for _ in range(10)}, {"two"})
        self.assertEqual(sum(not poll["leaving"] for poll in self.last_polls()), processes)

    def counts_a_hung_request(self):
        self.get("3", timeout=2)
        # An update ends the held poll.
        until(lambda: self.member.put("demo/app", "") or any(poll["errors"] for poll in self.member.bodies("/poll")))

    def rejects(self, fix):
        until(self.get)
        self.member.put("demo/app", "two", 2)
        until(lambda: fix in self.log() and fix in str(self.last_polls()))
        self.assertEqual(self.confirmations(), 0)

    def serves_queued_requests(self, kill, app=APP, options="", requests=3, seconds=1):
        self.start(f"{GUNICORN} --preload -c python:app {options}", app + HOOKS)
        until(self.get)
        connections = [HTTPConnection("127.0.0.1", self.port, timeout=60) for _ in range(requests)]
        for connection in connections:
            self.addCleanup(connection.close)
            connection.request("GET", f"/?{seconds}")
        kill(self.server.pid, signal.SIGTERM)
        self.assertEqual([connection.getresponse().status for connection in connections], [200] * requests)
        self.drains(status=0)

    def drains(self, status):
        self.assertEqual(self.server.wait(30), status)
        self.assertTrue(self.member.bodies("/drain"))
        self.assertNotRegex(self.log(), "Traceback|Gunicorn|too late")

    def stays_registered(self, command, app, processes=2, status=0):
        self.follows(command, app, processes)
        renewals = len(self.member.bodies("/renew"))
        until(lambda: len(self.member.bodies("/renew")) > renewals)
        self.server.terminate()
        self.drains(status)
        methods = [method for method, path, _ in self.member.requests if path.endswith(f"-{self.port}")]
        self.assertEqual(methods, ["PUT", "DELETE"])

    @contextmanager
    def member_with_tls(self):
        """Yields the file of its certificate."""
        with tempfile.TemporaryDirectory() as directory:
            subprocess.run(CERTIFICATE.split(), cwd=directory, check=True, capture_output=True)
            tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            tls.load_cert_chain(f"{directory}/crt", f"{directory}/key")
            self.member.socket = tls.wrap_socket(self.member.socket, server_side=True)
            yield f"{directory}/crt"

    def test_uwsgi(self):
        self.follows(UWSGI + "--master")
        self.counts_a_hung_request()

    def test_uwsgi_workers_report_their_exit_over_tls(self):
        with self.member_with_tls() as certificate:
            self.follows(f"env QUORATE_CACERT={certificate} {UWSGI} --master --die-on-term")
            # A worker that is still finishing a request would run no hook.
            self.member.put("demo/app", "three", 3)
            until(lambda: self.confirmations() == 2)
            self.server.terminate()
            self.server.wait(30)
        self.assertEqual([poll.get("exit", {}).get("cause") for poll in self.last_polls()], ["orderly"] * 3)

    def test_uwsgi_without_a_master(self):
        self.follows(UWSGI)

    def test_uwsgi_with_lazy_apps(self):
        self.follows(UWSGI + "--master --lazy-apps")

    def test_uwsgi_with_pythons_child_hook(self):
        self.follows(UWSGI + "--master --py-call-osafterfork")

    def test_uwsgi_with_all_of_pythons_fork_hooks(self):
        self.follows(UWSGI + "--master --py-call-uwsgi-fork-hooks --threads 2")

    def test_uwsgi_with_a_replaced_hook(self):
        self.follows(UWSGI + "--master", APP + "import uwsgi; uwsgi.post_fork_hook = lambda: None")

    def test_uwsgi_registers_in_workers_and_names_quorate_run(self):
        self.follows(UWSGI + "--master", APP + "client.register()")
        until(lambda: len(self.member.bodies(f"-{self.port}")) == 2)
        self.assertIn("quorate run", self.log())

    def test_a_new_uwsgi_worker_never_serves_the_masters_value_even_in_an_outage(self):
        self.follows(UWSGI + "--master --processes 1", processes=1)
        for self.member.is_silent in (False, True):
            os.kill(int(self.get()[0]), signal.SIGKILL)
            self.assertEqual(until(self.get)[1], "two")

    def test_a_uwsgi_master_that_cannot_load_reports_a_crash(self):
        self.start(UWSGI + "--master", APP + "1 / 0")
        until(lambda: "ZeroDivisionError" in str(self.last_polls()))

    @unittest.skipIf(sys.version_info >= (3, 13), "needs uWSGI 2.0.26")
    def test_uwsgi_without_threads(self):
        self.start(f"$OLD_UWSGI_BIN/{UWSGI} --master")
        self.rejects("--enable-threads")

    def test_gunicorn_patches_a_preloaded_worker(self):
        self.follows(GUNICORN + "-k gevent --preload")
        self.counts_a_hung_request()

    def test_gunicorn_forks_a_patched_master(self):
        self.follows(GUNICORN + "-k gevent --preload", PATCH + APP)
        # The master yields for a moment after each fork, which could deliver one change but not all of these.
        for version in range(3, 8):
            self.member.put("demo/app", str(version), version)
            until(lambda: self.confirmations() == 2)
        self.server.terminate()
        self.assertEqual(self.server.wait(30), 0)

    def test_gunicorn_preloads_an_application_that_patches_last(self):
        self.stays_registered(PRELOADING, "import gevent" + APP + PATCH + HOOKS)

    def test_gunicorn_preloads_an_application_that_imports_gevent_last(self):
        self.stays_registered(PRELOADING, APP + PATCH + HOOKS)

    def test_gunicorn_preloads_an_application_that_does_not_patch_queues(self):
        self.stays_registered(PRELOADING, APP + PATCH.replace("()", "(queue=False)") + HOOKS)

    def test_gunicorn_patches_after_registering_over_tls(self):
        with self.member_with_tls() as certificate:
            self.stays_registered(f"env QUORATE_CACERT={certificate} {PRELOADING}", APP + HOOKS + f"    {PATCH}")

    def test_gunicorn_serves_queued_requests_before_it_stops(self):
        self.serves_queued_requests(os.kill)

    def test_gunicorn_serves_queued_requests_if_its_workers_get_sigterm_too(self):
        self.serves_queued_requests(os.killpg)

    def test_a_patched_gunicorn_master_serves_queued_requests(self):
        self.serves_queued_requests(os.kill, PATCH + APP)

    def test_gunicorn_with_reuse_port_serves_queued_requests(self):
        self.serves_queued_requests(os.kill, options="--reuse-port --workers 3", requests=9, seconds=2)

    def test_gunicorn_with_reuse_port_waits_longer_for_a_queue_that_shrinks(self):
        self.serves_queued_requests(os.kill, PATCH + APP, "--reuse-port", requests=13)

    def test_gunicorn_with_reuse_port_ignores_the_queue_of_another_address(self):
        self.start(PRELOADING + " --reuse-port", APP + HOOKS)
        until(self.get)
        other = ("127.0.0.2", self.port)
        with socket.create_server(other), socket.create_connection(other):
            self.server.terminate()
            self.drains(status=0)

    def test_gunicorn_warns_of_a_queue_that_its_workers_do_not_accept(self):
        self.start(f"{GUNICORN} --reuse-port -c python:app", APP + HOOKS)
        until(self.get)
        for _ in range(2):
            self.get("60", timeout=0.5)
        self.server.terminate()
        until(lambda: "Gunicorn's workers have not accepted" in self.log())

    def test_a_gunicorn_without_listeners_gets_a_warning(self):
        self.start(PRELOADING, WITHOUT % "LISTENERS" + APP + HOOKS)
        until(self.get)
        self.assertEqual(self.log().count("has no Arbiter.LISTENERS"), 1)

    def test_a_patched_gunicorn_without_a_signal_queue_gets_a_warning(self):
        self.start(PRELOADING, WITHOUT % "SIG_QUEUE" + APP + PATCH + HOOKS)
        until(lambda: "has no Arbiter.SIG_QUEUE" in self.log())

    def test_gevent_drains_on_sigterm(self):
        self.follows("python3 app.py", PATCH + APP + "import subprocess; subprocess.run('true')" + SERVE, processes=1)
        self.counts_a_hung_request()
        self.server.terminate()
        self.assertEqual(self.server.wait(30), -signal.SIGTERM)
        self.assertTrue(self.member.bodies("/drain"))
        self.assertNotIn("Traceback", self.log())

    def test_gevent_patches_after_the_client_was_created(self):
        self.stays_registered("python3 app.py", APP + PATCH + SERVE, processes=1, status=-signal.SIGTERM)

    def test_gevent_patches_after_the_client_has_registered(self):
        app = APP + "client.register()\n" + PATCH + SERVE
        self.stays_registered("python3 app.py", app, processes=1, status=-signal.SIGTERM)

    def test_gevent_patches_single_modules_too_late(self):
        self.start("python3 app.py", APP + PATCH.replace("patch_all", "patch_thread") + SERVE)
        self.rejects("monkey.patch_all()")

    def test_registering_under_hypercorn_names_quorate_run(self):
        self.start("python3 -m hypercorn --bind 127.0.0.1:$PORT app:application", APP + "client.register()")
        until(lambda: self.get() and "quorate run" in self.log())

    def test_registering_under_granian_names_quorate_run(self):
        self.start("python3 -m granian --interface wsgi --port $PORT app:application", APP + "client.register()")
        until(lambda: self.get() and "quorate run" in self.log())
