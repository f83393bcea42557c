import { connect } from 'node:net';
import { expect, it } from 'vitest';
import { startApi } from '../../server/api-client.js';
import { freePorts } from '../../support/ports.js';
import { until } from '../../support/until.js';

const settings = { datacenter: 'dc1', namespace: 'default' };

it('another member takes over the Consul port when its listener stops', async () => {
  const [port] = await freePorts(1);
  const address = `127.0.0.1:${port}`;
  const members = [await startApi(undefined, { consul: { ...settings, address } })];
  const answers = () =>
    fetch(`http://${address}/v1/status/leader`).then(
      ({ ok }) => ok,
      () => false,
    );
  try {
    await until('the member responds', answers);
    members.push(await startApi(undefined, { consul: { ...settings, address } }));
    await members.shift()?.stop();
    await until('the other member responds', answers);
  } finally {
    for (const member of members) await member.stop();
  }
});

it('limits connections per address and explains the rejection', async () => {
  const [port = 0] = await freePorts(1);
  const member = await startApi(undefined, { consul: { ...settings, address: `127.0.0.1:${port}`, connections: 2 } });
  const sockets = [];
  try {
    await until('it listens', async () => {
      const socket = connect(port, '127.0.0.1');
      const isOpen = await new Promise((resolve) =>
        socket.on('connect', () => resolve(true)).on('error', () => resolve(false)),
      );
      if (isOpen) sockets.push(socket);
      return isOpen;
    });
    sockets.push(connect(port, '127.0.0.1'));
    const text = await new Promise((resolve) => {
      let heard = '';
      const third = connect(port, '127.0.0.1');
      sockets.push(third);
      third.on('data', (chunk) => {
        heard += chunk;
      });
      third.on('end', () => resolve(heard));
    });
    expect(text).toContain('429 Too Many Requests');
    expect(text).toContain('too many concurrent connections');
  } finally {
    for (const socket of sockets) socket.destroy();
    await member.stop();
  }
});
