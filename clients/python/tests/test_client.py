"""The asyncio API. The behavior that all libraries share is tested in test/clients/contract."""

import asyncio
import logging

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
