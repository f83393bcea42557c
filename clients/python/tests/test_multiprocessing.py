"""The exits of multiprocessing's children. They differ by start method and by Python's version."""

import multiprocessing
import os
import subprocess
import sys
import tempfile
from pathlib import Path

from fake_member import MemberTest

ENDINGS = {
    "pass": "orderly",
    "raise KeyboardInterrupt": "orderly",
    "{}['secret']": "crash KeyError",
    "raise SystemExit(3)": "crash exit status 3",
}
PROGRAM = """
import multiprocessing, sys

def connect(instance=None):
    import quorate
    client = quorate.Client(instance and quorate.Instance("demo/web", "127.0.0.1", 1, instance))
    client.watch("demo/app", bytes.decode)
    return client

def work(ending):
    {in_child}
    exec(ending)

{on_import}
if __name__ == "__main__":
    for ending in sys.argv[2:]:
        child = multiprocessing.get_context(sys.argv[1]).Process(target=work, args=(ending,))
        child.start()
        child.join()
"""


class MultiprocessingTest(MemberTest):
    def exits(self, method, endings, in_child, on_import=""):
        """Returns the exit of each process that has polled, in the order of their starts."""
        self.member.requests.clear()
        with tempfile.TemporaryDirectory() as directory:
            program = Path(directory, "program.py")
            program.write_text(PROGRAM.format(in_child=in_child, on_import=on_import))
            env = {"PYTHONPATH": os.pathsep.join(sys.path), "QUORATE_ENDPOINTS": self.member.endpoint}
            # The pipes stay open until the fork server has ended too.
            command = [sys.executable, "-B", program, method, *endings]
            subprocess.run(command, env=env, check=True, capture_output=True, timeout=60)
        last = {path: body for _, path, body in self.member.requests if path.endswith("/poll")}
        return [" ".join(poll.get("exit", {"": "silent"}).values()).strip() for poll in last.values()]

    def test_a_child_with_its_own_client(self):
        for method in multiprocessing.get_all_start_methods():
            with self.subTest(method):
                self.assertEqual(self.exits(method, ENDINGS, "connect()"), [*ENDINGS.values()])

    def test_a_client_that_is_created_on_import(self):
        for method in multiprocessing.get_all_start_methods():
            with self.subTest(method):
                exits = self.exits(method, ENDINGS, 'client.watch("demo/app", len)', "client = connect()")
                # The parent comes first, and then a fork server that has imported the program.
                self.assertEqual(set(exits[: -len(ENDINGS)]), {"orderly"})
                self.assertEqual(exits[-len(ENDINGS) :], [*ENDINGS.values()])

    def test_a_child_deregisters_its_instance(self):
        for method in multiprocessing.get_all_start_methods():
            with self.subTest(method):
                exits = self.exits(method, ["pass"], 'connect("a").register()', "connect()")
                self.assertEqual(set(exits), {"orderly"})
                self.assertIn("DELETE", [verb for verb, _, _ in self.member.requests])
