import asyncio
import sys
import time
from collections.abc import AsyncIterator, Iterator
from contextlib import asynccontextmanager, contextmanager

from ._counts import SUCCEEDED
from ._ejection import is_timeout, is_unreachable, outcome_of_error
from ._instance import Instance
from ._process import Process
from ._service_table import ServiceTable


class Service:
    """The instances of a service that get traffic. The last list survives an outage of the cluster."""

    def __init__(self, process: Process, table: ServiceTable, name: str) -> None:
        self._process, self._table, self._name = process, table, name

    def pick(self) -> Instance:
        """Returns the instance for one request, or raises QuorateError. Waits up to 10 s for the first list."""
        instances = self._table.use(self._name)
        for seconds in instances.pauses():
            instances._is_settled.wait(seconds)
        return instances.pick()

    async def apick(self) -> Instance:
        """Like `pick`, but does not block the event loop."""
        instances = self._table.use(self._name)
        # Waiting in threads would exhaust the loop's executor if many requests arrive during an outage.
        for seconds in instances.pauses():
            await asyncio.sleep(seconds)
        return instances.pick()

    @contextmanager
    def call(self) -> Iterator[Instance]:
        """Picks the instance for the request in a `with` block, and counts that request for canary analysis.

        A timeout counts as hung, an HTTP error from 400 to 499 as refused, and any other exception as failed. If it
        shows that the connection failed, the instance is ejected.
        """
        instance = self.pick()
        with self._counting(instance):
            yield instance

    @asynccontextmanager
    async def acall(self) -> AsyncIterator[Instance]:
        """Like `call`, for `async with`."""
        instance = await self.apick()
        with self._counting(instance):
            yield instance

    def eject(self, instance: Instance) -> None:
        """Reports that an instance did not respond. It is not picked for 10 s, unless all others are ejected too."""
        self._table.eject(self._name, instance)

    @contextmanager
    def _counting(self, instance: Instance) -> Iterator[None]:
        started, earlier = time.monotonic(), sys.exc_info()[1]
        try:
            yield
        except BaseException as error:
            # A cancellation is no error, but gevent's Timeout is one.
            if isinstance(error, Exception) or is_timeout(error):
                self._process.counts.add_call(outcome_of_error(error, earlier), time.monotonic() - started)
                if is_unreachable(error, earlier, time.monotonic() - started):
                    self.eject(instance)
            raise
        self._process.counts.add_call(SUCCEEDED, time.monotonic() - started)
