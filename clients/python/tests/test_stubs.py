import os
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

import quorate


class StubsTest(unittest.TestCase):
    def test_generated_stubs_can_be_imported_beside_the_package(self):
        with tempfile.TemporaryDirectory() as directory:
            stubs = Path(directory, "quorate", "v1")
            stubs.mkdir(parents=True)
            (stubs / "config_pb2.py").write_text("NAME = 'stub'")
            program = "from quorate.v1 import config_pb2; from quorate import Client; print(config_pb2.NAME)"
            env = os.environ | {"PYTHONPATH": str(Path(quorate.__file__).absolute().parent.parent)}
            output = subprocess.check_output([sys.executable, "-c", program], cwd=directory, env=env, text=True)
        self.assertEqual(output.strip(), "stub")
