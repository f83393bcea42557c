"""Counts the calls of a grpcio server. It uses only the interfaces of handlers and contexts, and imports no gRPC."""

import asyncio
import functools
import inspect
import math
import weakref
from collections.abc import AsyncIterator, Callable, Iterator
from contextlib import contextmanager
from types import SimpleNamespace
from typing import Any

from ._disconnects import Disconnects, SocketOutcome

# These services say nothing about real calls, and would dilute their error rate.
_MONITORS = ("/grpc.health.", "/grpc.reflection.", "/grpc.channelz.")
_OK, _UNKNOWN = 0, 2
# The codes whose HTTP status in google.rpc.Code is from 400 to 499: CANCELLED, INVALID_ARGUMENT, NOT_FOUND,
# ALREADY_EXISTS, PERMISSION_DENIED, RESOURCE_EXHAUSTED, FAILED_PRECONDITION, ABORTED, OUT_OF_RANGE and UNAUTHENTICATED.
_REFUSALS = frozenset((1, 3, 5, 6, 7, 8, 9, 10, 11, 16))
# A caller's timer starts before the server's, so its cancellation can arrive ahead of the deadline.
DEADLINE_SHARE = 0.9

_KINDS = ("unary_unary", "unary_stream", "stream_unary", "stream_stream")
Behavior = Callable[[Any, Any], Any]


def counted(disconnects: Disconnects, method: str, handler: Any) -> Any:
    """Returns a copy of a grpc.RpcMethodHandler that counts one call."""
    if handler is None or method.startswith(_MONITORS):
        return handler
    kind = _KINDS[2 * handler.request_streaming + handler.response_streaming]
    behavior = getattr(handler, kind)
    # Such a handler has another signature, and responds through a callback.
    if getattr(behavior, "experimental_non_blocking", False):
        return handler
    call = _Call(disconnects, handler)
    # gRPC reads options, such as a thread pool, from the function's attributes.
    wrapper = functools.wraps(behavior)(call.wrap(behavior))
    return SimpleNamespace(
        request_streaming=handler.request_streaming,
        response_streaming=handler.response_streaming,
        request_deserializer=handler.request_deserializer,
        response_serializer=handler.response_serializer and call.serialize,
        **{each: wrapper if each == kind else None for each in _KINDS},
    )


class _RpcOutcome(SocketOutcome):
    """Its status is the HTTP equivalent of the call's code."""

    def __init__(self, disconnects: Disconnects, is_stream: bool, call: object) -> None:
        super().__init__(disconnects, is_stream)
        self._call = weakref.ref(call)
        # The call's deadline, in seconds after its arrival.
        self.timeout = math.inf

    def end(self, code: int) -> None:
        self.start(200 if code == _OK else 400 if code in _REFUSALS else 500)
        self.finish()

    def cancel(self) -> None:
        self.abandon(has_waited=self.seconds >= min(self.disconnect_seconds, DEADLINE_SHARE * self.timeout))

    def check(self) -> None:
        if self._call():
            super().check()
            return
        # gRPC silently drops a call that it rejects, or whose caller has left while it waited for a thread.
        if self._was_waiting or self.status:
            self.cancel()
        self.ignore()


class _Call:
    """Only the handler's functions refer to it, so it lives for as long as gRPC may call them."""

    def __init__(self, disconnects: Disconnects, handler: Any) -> None:
        self._disconnects = disconnects
        self._serializer = handler.response_serializer
        self._streams_responses: bool = handler.response_streaming
        self._is_stream = handler.request_streaming or handler.response_streaming
        self._context: Any = None

    def wrap(self, behavior: Behavior) -> Behavior:
        """gRPC decides by the kind of function how to run it, so the wrapper is of the same kind."""

        def function(request: Any, context: Any) -> Any:
            with self._handling(context):
                return behavior(request, self._context)

        def generator(request: Any, context: Any) -> Iterator[Any]:
            with self._handling(context):
                for response in behavior(request, self._context):
                    self._note_response()
                    yield response

        async def coroutine(request: Any, context: Any) -> Any:
            self._arrive()
            with self._handling(context):
                return await behavior(request, self._context)

        async def async_generator(request: Any, context: Any) -> AsyncIterator[Any]:
            self._arrive()
            with self._handling(context):
                async for response in behavior(request, self._context):
                    self._note_response()
                    yield response

        if inspect.iscoroutinefunction(behavior):
            return coroutine
        if inspect.isasyncgenfunction(behavior):
            return async_generator
        # The wait for a thread counts. Otherwise, a server whose threads all hang would report no more calls.
        self._arrive()
        return generator if self._streams_responses else function

    def serialize(self, response: Any) -> Any:
        """A handler that returns a wrong type, or None, fails only here."""
        try:
            serialized = self._serializer(response)
        except Exception:
            self._end(_UNKNOWN)
            raise
        if self._streams_responses:
            self._note_response()
        else:
            self._end(self._code())
        return serialized

    def _arrive(self) -> None:
        self._outcome = _RpcOutcome(self._disconnects, self._is_stream, self)
        self._disconnects.add(self._outcome)

    @contextmanager
    def _handling(self, context: Any) -> Iterator[None]:
        outcome = self._outcome
        self._context = context if hasattr(context, "code") else _CodeRecorder(context)
        if (remaining := context.time_remaining()) is not None:
            outcome.timeout = outcome.seconds + remaining
        if hasattr(context, "add_done_callback"):
            context.add_done_callback(lambda _: outcome.cancel())
        elif hasattr(context, "is_active"):
            context.add_callback(outcome.cancel)
        try:
            yield
        except asyncio.CancelledError:
            outcome.cancel()
            outcome.ignore()
            raise
        except Exception:
            self._end(self._code() or _UNKNOWN)
            raise
        code = self._code()
        if code != _OK or self._streams_responses or not self._serializer:
            self._end(code)

    def _code(self) -> int:
        code = self._context.code() or _OK
        return int(code if isinstance(code, int) else code.value[0])

    def _is_caller_waiting(self) -> bool:
        is_active = getattr(self._context, "is_active", None)
        return self._outcome.seconds < self._outcome.timeout and (not is_active or is_active())

    def _note_response(self) -> None:
        if not self._outcome.status and self._is_caller_waiting():
            self._outcome.status = 200

    def _end(self, code: int) -> None:
        if not self._is_caller_waiting():
            self._outcome.cancel()
        self._outcome.end(code)


class _CodeRecorder:
    """Adds `code()` to the context that grpc.aio gives to a handler that is not async."""

    def __init__(self, context: Any) -> None:
        self._context = context
        self._code: Any = None

    def __getattr__(self, name: str) -> Any:
        return getattr(self._context, name)

    def code(self) -> Any:
        return self._code

    def set_code(self, code: Any) -> None:
        self._code = code
        self._context.set_code(code)

    def abort(self, code: Any, *args: Any, **options: Any) -> None:
        self._code = code
        self._context.abort(code, *args, **options)
