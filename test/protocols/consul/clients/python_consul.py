"""Typical uses of unmodified python-consul, which reads CONSUL_HTTP_ADDR. Exits with 1 on the first failure."""

import threading
import time

import consul

client = consul.Consul()


def until(what, probe):
    end = time.monotonic() + 60
    while time.monotonic() < end:
        found = probe()
        if found:
            return found
        time.sleep(0.02)
    raise AssertionError("timed out waiting until " + what)


def later(act):
    """Runs an action while the caller waits for a response."""
    thread = threading.Thread(target=act)
    thread.start()
    return thread


def keys():
    index, data = client.kv.get("python/none")
    assert data is None and int(index) > 0
    assert client.kv.put("python/a", "one", flags=3304740253564472344)
    index, data = client.kv.get("python/a")
    assert data["Value"] == b"one" and data["Flags"] == 3304740253564472344, data
    assert client.kv.put("python/b c", "two")
    assert client.kv.put("python/dir/x", "three")
    assert [item["Key"] for item in client.kv.get("python/", recurse=True)[1]] == ["python/a", "python/b c", "python/dir/x"]
    assert client.kv.get("python/", keys=True, separator="/")[1] == ["python/a", "python/b c", "python/dir/"]
    assert client.kv.put("python/a", "no", cas=0) is False
    assert client.kv.put("python/a", "yes", cas=data["ModifyIndex"]) is True

    index, _ = client.kv.get("python/a")
    writer = later(lambda: client.kv.put("python/a", "changed"))
    changed, data = client.kv.get("python/a", index=index, wait="30s")
    writer.join()
    assert int(changed) > int(index) and data["Value"] == b"changed", data
    assert client.kv.delete("python/a")
    assert client.kv.get("python/a")[1] is None


def locks():
    first = client.session.create(name="first", ttl=60, lock_delay=0, behavior="delete")
    second = client.session.create(name="second", ttl=60, lock_delay=0)
    assert client.session.info(first)[1]["Behavior"] == "delete"
    assert client.session.renew(first)["ID"] == first
    assert client.kv.put("python/lock", "first", acquire=first)
    assert not client.kv.put("python/lock", "second", acquire=second)
    index, data = client.kv.get("python/lock")
    assert data["Session"] == first, data
    destroyer = later(lambda: client.session.destroy(first))
    _, data = client.kv.get("python/lock", index=index, wait="30s")
    destroyer.join()
    assert data is None, data
    assert client.kv.put("python/lock", "second", acquire=second)
    assert client.kv.put("python/lock", "free", release=second)
    assert client.session.destroy(second)
    assert client.session.info(second)[1] is None
    try:
        client.session.renew(second)
    except consul.NotFound:
        pass
    else:
        raise AssertionError("a session that is gone was renewed")


def services():
    service = client.agent.service
    index, nodes = client.health.service("python-web")
    assert nodes == []
    registrar = later(
        lambda: service.register(
            "python-web",
            service_id="python-web-1",
            address="10.0.0.5",
            port=80,
            tags=["blue"],
            check=consul.Check.ttl("60s"),
        )
    )
    _, nodes = client.health.service("python-web", index=index, wait="30s")
    registrar.join()
    assert [node["Service"]["Port"] for node in nodes] == [80], nodes
    assert client.agent.services()["python-web-1"]["Tags"] == ["blue"]
    assert client.health.service("python-web", passing=True)[1] == []
    assert client.agent.check.ttl_pass("service:python-web-1", "fine")
    until("it passes", lambda: client.health.service("python-web", passing=True)[1])
    assert client.catalog.service("python-web", tag="blue")[1][0]["ServiceAddress"] == "10.0.0.5"
    assert "blue" in client.catalog.services()[1]["python-web"]
    assert client.agent.check.ttl_fail("service:python-web-1")
    until("it fails", lambda: client.health.checks("python-web")[1][0]["Status"] == "critical")
    assert service.maintenance("python-web-1", "true", "moving")
    assert "_service_maintenance:python-web-1" in client.agent.checks()
    assert service.deregister("python-web-1")
    until("it is gone", lambda: not client.health.service("python-web")[1])


def cluster():
    own = client.agent.self()["Config"]
    assert own["Datacenter"] in client.catalog.datacenters()
    assert client.status.leader() in client.status.peers()
    assert client.agent.members()[0]["Name"]
    assert client.health.node(own["NodeName"])[1]


try:
    for part in (keys, locks, services, cluster):
        part()
        print("ok", part.__name__)
finally:
    client.kv.delete("python/", recurse=True)
