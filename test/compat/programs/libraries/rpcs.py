"""Uses the Python library's support for gRPC servers, and its default address. The contract checks the counts.

groups/programs/libraries.ts describes its arguments and environment. One line a step: "ok NAME" or "FAIL NAME: WHY".
"""

import sys
from types import SimpleNamespace

from quorate import Client, Instance

namespace = sys.argv[1]
context = SimpleNamespace(code=lambda: None, time_remaining=lambda: 60)


def equal(actual, expected):
    if actual != expected:
        raise AssertionError(f"{actual!r} is not {expected!r}")


def handler_of(is_stream, **behavior):
    """Returns what the library uses of a grpc.RpcMethodHandler."""
    codecs = {"request_deserializer": None, "response_serializer": None}
    return SimpleNamespace(request_streaming=False, response_streaming=is_stream, **codecs, **behavior)


def unary():
    handler = handler_of(False, unary_unary=lambda request, _: request * 2)
    with Client() as client:
        equal(client.count_rpc(method="/shop.Orders/Get", handler=handler).unary_unary(b"a", context), b"aa")
        equal(client.count_rpc("/shop.Orders/Unknown", None), None)


def stream():
    handler = handler_of(True, unary_stream=lambda request, _: iter([request, request]))
    with Client() as client:
        equal(list(client.count_rpc("/shop.Orders/List", handler).unary_stream(b"a", context)), [b"a", b"a"])


def own_instance():
    with Client(instance=Instance.from_env(f"{namespace}/web")) as client:
        equal((client.instance.service, client.instance.address), (f"{namespace}/web", "127.0.0.1"))


failed = 0
for step in (unary, stream, own_instance):
    try:
        step()
        print("ok", step.__name__, flush=True)
    except Exception as error:
        failed += 1
        print(f"FAIL {step.__name__}: {error!r}", flush=True)
print("end", failed)
