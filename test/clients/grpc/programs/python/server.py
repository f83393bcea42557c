"""The tests' gRPC server. ../../calls.ts describes it."""

import asyncio
import os
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from http.client import HTTPConnection
from pathlib import Path
from urllib.parse import parse_qsl, urlsplit

import grpc

import quorate

CODES = {code.value[0]: code for code in grpc.StatusCode}
BACKEND, SERVER = os.environ.get("BACKEND"), os.environ["SERVER"]

client = quorate.Client(quorate.Instance.from_env(os.environ["QUORATE_SERVICE"]))
document = client.watch(os.environ["DOCUMENT"], bytes.decode)


def plan_of(context):
    plan = dict(context.invocation_metadata()).get("plan", "")
    print(f"handling {plan}", file=sys.stderr)
    return dict(parse_qsl(plan))


def ask_backend():
    backend = urlsplit(BACKEND)
    connection = HTTPConnection(backend.netloc)
    connection.request("GET", f"{backend.path}/{document.value}/")
    with connection.getresponse() as response:
        return {200: 0, 429: 8}.get(response.status, 13)


def response_of(plan, code, context):
    if plan.get("mode") == "throw":
        raise RuntimeError("the handler failed")
    if code.value[0]:
        context.set_code(code)
    return None if plan.get("mode") == "invalid" else b""


def work(plan, context):
    if plan.get("mode") == "wait":
        ended = threading.Event()
        context.add_callback(ended.set)
        ended.wait()
    time.sleep(int(plan.get("ms", 0)) / 1000)
    code = CODES[ask_backend() if BACKEND else int(plan.get("code", 0))]
    if plan.get("mode") == "abort":
        context.abort(code, "aborted")
    return response_of(plan, code, context)


async def awork(plan, context):
    if plan.get("mode") == "wait":
        await asyncio.Future()
    if plan.get("mode") == "stubborn":
        with suppress(asyncio.CancelledError):
            await asyncio.Future()
    await asyncio.sleep(int(plan.get("ms", 0)) / 1000)
    code = CODES[await asyncio.to_thread(ask_backend) if BACKEND else int(plan.get("code", 0))]
    if plan.get("mode") == "abort":
        await context.abort(code, "aborted")
    return response_of(plan, code, context)


def respond(_, context):
    return work(plan_of(context), context)


def stream(_, context):
    if "send" in (plan := plan_of(context)):
        yield b""
    if work(plan, context) is None:
        yield None


async def arespond(_, context):
    return await awork(plan_of(context), context)


async def astream(_, context):
    if "send" in (plan := plan_of(context)):
        yield b""
    if await awork(plan, context) is None:
        yield None


async def awrite(_, context):
    if "send" in (plan := plan_of(context)):
        await context.write(b"")
    await awork(plan, context)


def server_of_guide(block):
    scope = {"grpc": grpc, "client": client, "ThreadPoolExecutor": ThreadPoolExecutor}
    exec(Path(__file__).with_name(f"guide-{block}.py").read_text(), scope)
    server = scope["server"]
    one, many, bidi = (arespond, astream, awrite) if SERVER == "grpc.aio" else (respond, stream, stream)
    methods = {
        "Unary": grpc.unary_unary_rpc_method_handler(one, bytes, bytes),
        "ClientStream": grpc.stream_unary_rpc_method_handler(one, bytes, bytes),
        "ServerStream": grpc.unary_stream_rpc_method_handler(many, bytes, bytes),
        "Bidi": grpc.stream_stream_rpc_method_handler(bidi, bytes, bytes),
    }
    for service in os.environ["SERVICES"].split():
        # Generated code makes both calls.
        server.add_generic_rpc_handlers([grpc.method_handlers_generic_handler(service, methods)])
        server.add_registered_method_handlers(service, methods)
    server.add_insecure_port(client.instance.authority)
    return server


async def serve_async():
    asyncio.get_running_loop().set_default_executor(ThreadPoolExecutor(200))
    server = server_of_guide(1)
    await server.start()
    await client.aregister()
    await server.wait_for_termination()


if SERVER == "grpcio":
    server = server_of_guide(0)
    server.start()
    client.register()
    server.wait_for_termination()
else:
    asyncio.run(serve_async())
