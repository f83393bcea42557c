"""Usage: python failover.py [ID] [PORT]. Registers an instance of demo/greeter, and watches a service and a document.

It fails over with standard channel settings, as "Failover" in common.proto describes.
"""

import asyncio
import json
import os
import random
import sys
import uuid
from pathlib import Path

import grpc
from google.rpc import error_details_pb2, status_pb2

# Compiles the stubs at startup. A real program generates them with protoc.
sys.path.append(str(Path(__file__).resolve().parents[3] / "proto"))
config_pb, config_grpc = grpc.protos_and_services("quorate/v1/config.proto")
registry_pb, registry_grpc = grpc.protos_and_services("quorate/v1/registry.proto")

TIMEOUT_S = 2.5
MAX_SILENCE_S = 6
MAX_CONTACT_AGE_MS = 5_000
TTL_MS = 10_000
GREETER = {"namespace": "demo", "service": "greeter"}
GREETING = {"namespace": "demo", "key": "greeting"}
USABLE = {"statuses": ["UP"], "healths": ["PASSING", "SUSPECT"]}
Code = grpc.StatusCode


def open_channel(**service_config):
    endpoints = os.environ.get("QUORATE_ENDPOINTS", "127.0.0.1:7101,127.0.0.1:7102,127.0.0.1:7103")
    # A target is one name, which may have an address for each member, or a list of IP addresses.
    scheme = "dns:///" if "," not in endpoints else "ipv6:" if endpoints.startswith("[") else "ipv4:"
    options = {
        "grpc.service_config": json.dumps({"loadBalancingConfig": [{"round_robin": {}}], **service_config}),
        "grpc.keepalive_time_ms": 3_000,
        "grpc.keepalive_timeout_ms": 3_000,
        "grpc.http2.ping_timeout_ms": 3_000,
        "grpc.http2.max_pings_without_data": 0,
        "grpc.max_reconnect_backoff_ms": 1_000,
        "grpc.enable_http_proxy": 0,
    }
    return grpc.aio.insecure_channel(scheme + endpoints, list(options.items()))


async def back_off(error):
    """Waits before a retry, or raises the error if "Retries" in common.proto allows none."""
    info, retry = error_details_pb2.ErrorInfo(), error_details_pb2.RetryInfo()
    trailers = dict(tuple(error.trailing_metadata() or ()))
    for detail in status_pb2.Status.FromString(trailers.get("grpc-status-details-bin", b"")).details:
        detail.Unpack(info) or detail.Unpack(retry)
    broken = not info.reason and error.code() in (Code.CANCELLED, Code.INTERNAL, Code.UNKNOWN)
    later = info.reason == "OVERLOADED" or retry.HasField("retry_delay")
    if not (broken or later or error.code() in (Code.UNAVAILABLE, Code.DEADLINE_EXCEEDED)):
        raise error
    await asyncio.sleep(retry.retry_delay.ToMilliseconds() / 1000 + random.uniform(0.1, 0.5))


async def with_retries(attempt):
    while True:
        try:
            return await attempt()
        except grpc.aio.AioRpcError as error:
            await back_off(error)


async def stay_registered(registry, instance_id, port):
    name = {**GREETER, "id": instance_id}

    async def renew():
        # Each renewal is a new call, so round robin takes a retry to the next member.
        request = registry_pb.KeepAliveRequest(lease=lease, instance=name)
        return [response async for response in registry.KeepAlive(iter([request]), timeout=TIMEOUT_S)]

    while True:
        instance = {**name, "address": "127.0.0.1", "port": port}
        request = registry_pb.RegisterRequest(instance=instance, ttl_ms=TTL_MS, request_id=str(uuid.uuid4()))
        lease = (await with_retries(lambda: registry.Register(request, timeout=TIMEOUT_S))).lease
        print(f"registered demo/greeter/{instance_id}")
        while True:
            responses = await with_retries(renew)
            if any(response.replaced for response in responses):
                raise RuntimeError(f"another process has registered {instance_id}")
            if any(response.ttl_ms == 0 for response in responses):
                break
            await asyncio.sleep(TTL_MS / 3000 if responses else 0.1)


async def has_current_member(registry):
    try:
        await registry.GetService(registry_pb.GetServiceRequest(namespace="demo", name="greeter"), timeout=TIMEOUT_S)
    except grpc.aio.AioRpcError as error:
        await back_off(error)
        return False
    return True


async def watch(registry, view):
    """Follows "Watches" in common.proto."""
    applied = None  # The resume point.
    while True:
        stream, chunks = view.watch(applied and applied.revision), []
        try:
            while message := await asyncio.wait_for(stream.read(), MAX_SILENCE_S):
                header, event = message.header, message.WhichOneof("event")
                if applied and (header.cluster_id, header.timeline_id) != (applied.cluster_id, applied.timeline_id):
                    applied = applied if header.stale_ms else None
                    break
                if event == "snapshot":
                    chunks = [chunk for chunk in chunks if chunk.header.revision == header.revision] + [message]
                    if message.snapshot.more:
                        continue
                    view.replace([chunk.snapshot for chunk in chunks])
                    chunks = []
                elif event == "changes":
                    view.update(message.changes)
                elif event != "progress":
                    continue
                applied = header
                if message.progress.leader_contact_age_ms > MAX_CONTACT_AGE_MS:
                    print(f"stale: {message.progress.leader_contact_age_ms} ms")
                    # Without a quorum no member is better, and the channel could not open another watch.
                    if await has_current_member(registry):
                        break
        except asyncio.TimeoutError:
            pass
        except grpc.aio.AioRpcError as error:
            if error.code() == Code.OUT_OF_RANGE:
                applied = None
            else:
                await back_off(error)
        finally:
            stream.cancel()
        if view.state is None:
            await read_stale(view)
        await asyncio.sleep(0.1)


async def read_stale(view):
    """Gives a program that starts without a quorum a member's last state, until its watch opens."""
    try:
        view.replace([await view.read({"allow_stale": True})])
    except grpc.aio.AioRpcError as error:
        await back_off(error)


class Instances:
    state = None

    def __init__(self, checked, unchecked):
        self.checked, self.unchecked = map(registry_grpc.RegistryServiceStub, (checked, unchecked))

    def watch(self, after_revision):
        fields = {"namespace": "demo", "services": ["greeter"], "selector": USABLE, "after_revision": after_revision}
        return self.checked.Watch(registry_pb.WatchRegistryRequest(**fields))

    async def read(self, options):
        request = registry_pb.ListInstancesRequest(**GREETER, selector=USABLE, read=options)
        return await self.unchecked.ListInstances(request, timeout=TIMEOUT_S)

    def replace(self, chunks):
        self.state = {}
        self.update(registry_pb.RegistryChanges(updated=[each for chunk in chunks for each in chunk.instances]))

    def update(self, changes):
        for removed in changes.removed:
            self.state.pop(removed.id, None)
        self.state.update({each.id: f"{each.address}:{each.port}" for each in changes.updated})
        print("instances:", " ".join(self.state.values()) or "none")


class Greeting:
    state = None

    def __init__(self, checked, unchecked):
        self.checked, self.unchecked = map(config_grpc.ConfigServiceStub, (checked, unchecked))

    def watch(self, after_revision):
        return self.checked.Watch(config_pb.WatchConfigRequest(**GREETING, after_revision=after_revision))

    async def read(self, options):
        try:
            response = await self.unchecked.Get(config_pb.GetConfigRequest(**GREETING, read=options), timeout=TIMEOUT_S)
        except grpc.aio.AioRpcError as error:
            if error.code() != Code.NOT_FOUND:
                raise
            return config_pb.ConfigSnapshot()
        return config_pb.ConfigSnapshot(documents=[response.document])

    def replace(self, chunks):
        documents = [each for chunk in chunks for each in chunk.documents]
        self.update(config_pb.ConfigChanges(documents=documents or [{"deleted": True}]))

    def update(self, changes):
        for document in changes.documents:
            if document.withheld:
                print(f"version {document.version} of demo/greeting is withheld; keeping the old value", file=sys.stderr)
            elif not document.forgotten:
                self.state = document
                print("greeting:", "none" if document.deleted else document.value.decode(errors="replace"))


async def main(instance_id="p1", port="8080"):
    checked = open_channel(healthCheckConfig={"serviceName": "quorate.v1.RegistryService"})
    unchecked = open_channel()
    registry = registry_grpc.RegistryServiceStub(checked)
    await asyncio.gather(
        stay_registered(registry, instance_id, int(port)),
        watch(registry, Instances(checked, unchecked)),
        watch(registry, Greeting(checked, unchecked)),
    )


sys.stdout.reconfigure(line_buffering=True)
try:
    asyncio.run(main(*sys.argv[1:]))
except grpc.aio.AioRpcError as error:
    sys.exit(f"error: {error.code().name}: {error.details()}")
except (RuntimeError, ValueError) as error:
    sys.exit(f"error: {error}")
except KeyboardInterrupt:
    pass
