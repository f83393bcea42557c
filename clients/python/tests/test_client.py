"""The asyncio API. The behavior that all libraries share is tested in test/clients/contract."""

import asyncio
import logging
import os
import socket
from unittest import mock

from fake_member import MemberTest, until

import quorate

logging.getLogger("quorate").setLevel(logging.ERROR)


class AsyncioTest(MemberTest):
    def test_a_coroutine_that_nothing_would_run_is_an_error(self):
        async def listener(value):
            pass

        document = self.client().watch("demo/app", bytes.decode)
        self.assertRaisesRegex(RuntimeError, "from its event loop", document.on_change, listener)
        document.on_change(lambda value: listener(value))
        self.member.put("demo/app", "two", 2)
        self.reported(
            rejected="TypeError: a listener returned a coroutine; pass the async function itself to on_change"
        )

    def test_the_loop_runs_while_the_client_waits(self):
        async def main():
            async with self.client() as client:
                picking = asyncio.create_task(client.service("demo/db").apick())
                watching = asyncio.create_task(client.awatch("demo/late", bytes.decode))
                await asyncio.sleep(0.05)
                self.member.list("demo/db", a=1)
                self.member.put("demo/late", "one")
                values = asyncio.Queue()
                (await watching).on_change(values.put)
                self.member.put("demo/late", "two", 2)
                return (await picking).id, await values.get()

        self.assertEqual(asyncio.run(main()), ("a", "two"))

    def test_an_instance_is_starting_until_its_port_accepts_connections(self):
        async def main():
            me = quorate.Instance("demo/web", "127.0.0.1", self.member.server_port, "a")
            async with quorate.Client(me, endpoints=self.member.endpoint) as client:
                await client.aregister()
                await asyncio.to_thread(until, lambda: self.member.bodies("/status"))

        asyncio.run(main())
        statuses = [body["status"] for _, _, body in self.member.requests if "status" in body]
        self.assertEqual(statuses, ["STARTING", "UP"])


@mock.patch.multiple("quorate._registration", LISTEN_SECONDS=0.05, HEARTBEAT_SECONDS=0.1)
class DeadPortTest(MemberTest):
    def setUp(self):
        super().setUp()
        self.socket = socket.socket()
        self.addCleanup(self.socket.close)
        self.socket.bind(("127.0.0.1", 0))

    def register(self, address):
        me = quorate.Instance("demo/web", address, self.socket.getsockname()[1], "a")
        client = quorate.Client(me, endpoints=self.member.endpoint)
        self.addCleanup(client.close, 1)
        asyncio.run(client.aregister())

    def test_an_instance_stays_starting_and_renews_its_lease_while_this_host_refuses_connections(self):
        with self.assertLogs("quorate", logging.WARNING) as logs:
            for address in ("127.0.0.1", "localhost", "0.0.0.0"):
                self.register(address)
            until(lambda: len(logs.output) >= 3 or self.member.bodies("/status"))
            renewals = len(self.member.bodies("/renew"))
            until(lambda: len(self.member.bodies("/renew")) >= renewals + 9)
            self.assertEqual(self.member.bodies("/status"), [])
        self.assertEqual(["refuses connections" in each for each in logs.output], [True] * 3)
        self.socket.listen()
        until(lambda: len(self.member.bodies("/status")) == 3)

    def test_an_address_behind_nat_becomes_up(self):
        connect = socket.create_connection

        def refuse(address, *args, **options):
            if address[0] == "192.0.2.7":
                raise ConnectionRefusedError
            return connect(address, *args, **options)

        with mock.patch("socket.create_connection", refuse), mock.patch("quorate._route.source_for", lambda _: "::2"):
            self.register("192.0.2.7")
            until(lambda: self.member.bodies("/status"))

    def test_a_forwarded_port_is_checked_where_the_server_listens(self):
        with mock.patch.dict(os.environ, QUORATE_LISTEN=f"0.0.0.0:{self.member.server_port}"):
            self.register("127.0.0.1")
            until(lambda: self.member.bodies("/status"))
