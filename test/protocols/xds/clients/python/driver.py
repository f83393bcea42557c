"""An unmodified grpcio client. ../driver.ts describes its input and output."""

import functools
import os
import sys

import grpc


@functools.cache
def method(target):
    channel = grpc.insecure_channel(target)
    return channel, channel.unary_unary("/test.Echo/Say")


def report(call_id, call):
    text = call.details().replace("\n", " ") if call.exception() else call.result().decode()
    os.write(1, f"{call_id} {call.code().value[0]} {text}\n".encode())


for line in sys.stdin:
    call_id, target, timeout_ms, user = line.split()
    _, say = method(target)
    call = say.future(b"", timeout=int(timeout_ms) / 1000, metadata=[("x-user", user)])
    call.add_done_callback(functools.partial(report, call_id))
os._exit(0)
