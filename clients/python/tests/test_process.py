"""What a whole process reports as it forks, gets signals and ends."""

import os
import signal
import subprocess
import sys
import textwrap
import unittest

from fake_member import MemberTest, until

PRELUDE = """
import multiprocessing, os, signal, sys, time, quorate
client = quorate.Client(quorate.Instance("demo/web", "127.0.0.1", 1, "a"))
document = client.watch("demo/app", bytes.decode)
"""


@unittest.skipUnless(hasattr(os, "fork"), "needs fork and signals")
class ProcessTest(MemberTest):
    def start(self, code):
        env = {"PYTHONPATH": os.pathsep.join(sys.path), "QUORATE_ENDPOINTS": self.member.endpoint}
        command = [sys.executable, "-Bu", "-c", PRELUDE + textwrap.dedent(code)]
        child = subprocess.Popen(command, env=env, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True)
        self.addCleanup(child.communicate)
        self.addCleanup(child.kill)
        return child

    def exits(self):
        return [" ".join(poll["exit"].values()).strip() for poll in self.member.bodies("/poll") if poll["leaving"]]

    def test_exits(self):
        for code, expected in {
            "with client: sys.exit(0)": "orderly",
            "with client: raise KeyboardInterrupt": "orderly",
            "with client: {}['secret']": "crash KeyError",
            "with client: sys.exit(3)": "crash exit status 3",
            "try: 1 / 0\nfinally: client.close()": "crash ZeroDivisionError",
            "1 / 0": "crash ZeroDivisionError",
            "client.close(); sys.exit(1)": "unknown",
            "sys.exit(1)": "crash exit status 1",
            "sys.exit(0)": "orderly",
            "pass": "orderly",
            "try: sys.exit(2)\nexcept SystemExit: pass": "orderly",
            "raise SystemExit(1)": "unknown",
            "import threading; threading.Thread(target=lambda: 1 / 0).start()": "unknown",
        }.items():
            with self.subTest(code):
                self.member.requests.clear()
                self.start(code).wait(30)
                self.assertEqual(self.exits(), [expected])

    def test_the_wrapped_functions_still_behave_like_builtins(self):
        for code in (
            "type('Worker', (), {'exit': sys.exit})().exit(3)",
            "type('Worker', (), {'exit': os._exit})().exit(3)",
            "import pickle; pickle.loads(pickle.dumps(sys.exit))(3)",
            "import pickle; pickle.loads(pickle.dumps(os._exit))(3)",
            "assert sys.exit.__name__ == 'exit'; os._exit(status=3)",
        ):
            with self.subTest(code):
                self.member.requests.clear()
                self.assertEqual((self.start(code).wait(30), self.exits()), (3, ["crash exit status 3"]))

    def test_sigterm_still_ends_a_program_without_a_handler(self):
        child = self.start("client.register(); print(); time.sleep(60)")
        child.stdout.readline()
        child.terminate()
        self.assertEqual(child.wait(30), -signal.SIGTERM)
        self.assertIn("DELETE", [method for method, _, _ in self.member.requests])

    def test_a_server_gets_sigterm_only_after_the_drain_even_if_it_is_sent_twice(self):
        self.member.is_drained = False
        child = self.start("""
            signal.signal(signal.SIGTERM, lambda *_: sys.exit(7))
            client.register()
            os.kill(os.getpid(), signal.SIGTERM)
            os.kill(os.getpid(), signal.SIGTERM)
            time.sleep(60)
        """)
        until(lambda: len(self.member.bodies("/drain")) > 1)
        self.assertIsNone(child.poll())
        self.member.is_drained = True
        self.assertEqual((child.wait(30), self.exits()), (7, ["orderly"]))

    def test_a_forked_child_follows_the_document_and_leaves_the_registration_alone(self):
        child = self.start("""
            client.register()
            if os.fork() == 0:
                with client:
                    print()
                    while document.value == "one":
                        time.sleep(0.01)
                sys.exit()
            os.wait()
            print("the child has ended")
            time.sleep(60)
        """)
        child.stdout.readline()
        self.member.put("demo/app", "two", 2)
        self.assertEqual(child.stdout.readline(), "the child has ended\n")
        processes = {path for _, path, _ in self.member.requests if path.endswith("/poll")}
        self.assertEqual((len(processes), self.member.bodies("/drain"), self.exits()), (2, [], ["orderly"]))

    def test_a_multiprocessing_child_is_no_crash(self):
        self.start("""
            helper = multiprocessing.get_context("fork").Process(target=time.sleep, args=(1,))
            helper.start()
            helper.join()
            client.close()
        """).wait(30)
        processes = {path for _, path, _ in self.member.requests if path.endswith("/poll")}
        self.assertEqual((len(processes), self.exits()), (2, ["orderly", "unknown"]))
