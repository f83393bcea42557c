"""A pytest plugin that runs kazoo's own tests against the members in KAZOO_HOSTS.

Tests stop and start a member by POST to KAZOO_CONTROL/stop/ADDRESS and KAZOO_CONTROL/run/ADDRESS.
"""
import http.client
import logging
import os
import socket

import kazoo.handlers.utils as utils
import kazoo.testing.harness as harness
import pytest

HOSTS = os.environ['KAZOO_HOSTS'].split(',')
# These tests start their own ZooKeeper servers with custom settings.
OWN_SERVERS = ('SSL', 'Sasl', 'SASL', 'gssapi', 'read_only', 'TestReconfig')

# Clients that the tests leak log hundreds of errors when Python exits.
logging.getLogger('kazoo').addHandler(logging.NullHandler())

look_up = socket.getaddrinfo
connect = utils.create_tcp_connection


def look_up_loopback(host, *args, **kwargs):
    if host in (None, 'localhost') or host.startswith('127.'):
        return look_up(host, *args, **kwargs)
    raise socket.gaierror(socket.EAI_NONAME, 'only this machine is looked up')


def connect_to_member(module, address, *args, **kwargs):
    if '%s:%s' % tuple(address[:2]) not in HOSTS:
        raise ConnectionRefusedError('only members are called')
    return connect(module, address, *args, **kwargs)


@pytest.fixture(autouse=True)
def stay_with_the_cluster(monkeypatch, request):
    """Some tests try hosts and ports where they expect no server."""
    monkeypatch.setattr(socket, 'getaddrinfo', look_up_loopback)
    monkeypatch.setattr(socket, 'getfqdn', lambda name='': 'localhost')
    # That file tests the function itself and makes no connections.
    if 'test_utils.py' not in request.node.nodeid:
        monkeypatch.setattr(utils, 'create_tcp_connection', connect_to_member)


class Member:
    running = True

    def __init__(self, address):
        self.address = address
        self.client_port = int(address.split(':')[1])

    def tell(self, what):
        control = http.client.HTTPConnection(os.environ['KAZOO_CONTROL'])
        control.request('POST', f'/{what}/{self.address}')
        assert control.getresponse().status == 200
        control.close()
        self.running = what == 'run'

    def stop(self):
        self.tell('stop')

    def run(self):
        if not self.running:
            self.tell('run')


class Cluster(list):
    def start(self):
        for member in self:
            member.run()

    def terminate(self):
        pass

    stop = reset = terminate

    def get_logs(self):
        return []


harness.CLUSTER = Cluster(Member(address) for address in HOSTS)
harness.get_global_cluster = lambda: harness.CLUSTER


def pytest_collection_modifyitems(items):
    for item in items:
        if any(word in item.nodeid for word in OWN_SERVERS):
            item.add_marker(pytest.mark.skip(reason='needs servers with settings of its own'))
