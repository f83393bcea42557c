"""A parent that forks a child for each job."""

import os
import subprocess
import sys
import unittest

from fake_member import MemberTest

PRELUDE = """
import os, time, quorate
client = quorate.Client()
document = client.watch("demo/app", bytes.decode)

def job(work, status=0):
    if os.fork() == 0:
        work()
        os._exit(status)
    assert os.waitstatus_to_exitcode(os.wait()[1]) == status

def poll():
    client.watch("demo/app", len)
"""


@unittest.skipUnless(hasattr(os, "fork"), "needs fork")
class JobTest(MemberTest):
    def run_parent(self, code):
        """Returns the calls, the errors, and the exits of the children that the member has seen."""
        env = {"PYTHONPATH": os.pathsep.join(sys.path), "QUORATE_ENDPOINTS": self.member.endpoint}
        subprocess.run([sys.executable, "-BWignore", "-c", PRELUDE + code], env=env, check=True, timeout=60)
        polls = self.member.bodies("/poll")
        last = {path: body for _, path, body in self.member.requests if path.endswith("/poll")}
        exits = [" ".join(poll.get("exit", {"": "silent"}).values()).strip() for poll in last.values()]
        return sum(poll["calls"] for poll in polls), sum(poll["errors"] for poll in polls), exits[1:]

    def test_short_jobs_count_through_their_parent(self):
        calls, errors, exits = self.run_parent("for n in range(20): job(lambda: client.count(2, n % 2))")
        self.assertEqual((calls, errors), (40, 10))
        # On a busy host, a child may last long enough to poll.
        self.assertLess(len(exits), 10)

    def test_outcomes_reach_the_parent(self):
        self.run_parent(
            "app = quorate.WSGIMiddleware(lambda environ, start: start(environ['status'], []) or [], client)\n"
            "for status in ('200', '200', '429', '500'): job(lambda: app({'status': status}, lambda *_: None))"
        )
        reports = [poll["outcomes"] for poll in self.member.bodies("/poll") if "outcomes" in poll]
        rows = [(each["calls"], each["refused"], sum(each["durations"])) for each in reports]
        self.assertEqual([sum(column) for column in zip(*rows, strict=True)], [4, 1, 2])

    def test_a_grandchild_counts(self):
        self.assertEqual(self.run_parent("job(lambda: job(client.count))")[0], 1)

    def test_a_child_that_has_polled_reports_its_counts_and_its_end(self):
        self.assertEqual(self.run_parent("job(lambda: (client.count(), poll(), client.count()))"), (2, 0, ["orderly"]))

    def test_a_failing_status_is_a_crash_however_short_the_job(self):
        self.assertEqual(self.run_parent("job(client.count, 3)"), (1, 0, ["crash exit status 3"]))

    def test_a_missing_program_is_no_crash(self):
        self.assertNotIn("crash", str(self.run_parent("os.spawnl(os.P_WAIT, './missing', 'missing')")))
