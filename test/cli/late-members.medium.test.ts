/** Members whose kernel accepts connections while the process does not answer. */
import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { examineCluster } from '../../src/cli/doctor/cluster.js';
import type { Finding } from '../../src/cli/doctor/findings.js';
import { freePorts } from '../support/ports.js';
import { save, workplace } from './workplace.js';

const { quorate } = workplace();

async function mutePort(): Promise<string> {
  const server = createServer((socket) => socket.on('error', () => {}).resume()).listen(0, '127.0.0.1');
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

it('doctor and status tell them from members that are down, and still fail', async () => {
  const [down, ...peers] = (await freePorts(4)).map((port) => `127.0.0.1:${port}`);
  const clients = [await mutePort(), await mutePort(), down];
  const members = clients.map((client, i) => ({ name: `n${i + 1}`, client, peer: peers[i] }));
  save('s.yml', JSON.stringify({ cluster: 'shop', members }));
  const flags = `--endpoints ${clients.join()} --settings s.yml`;
  const [doctor, status] = await Promise.all([quorate(`doctor --json ${flags}`), quorate(`status ${flags}`)]);
  const { findings }: { findings: Finding[] } = JSON.parse(doctor.output);
  const about = (subject?: string) => findings.filter(({ of }) => of === subject);
  expect([doctor.code, status.code]).toEqual([4, 5]);
  expect(about('cluster')).toMatchObject([
    { state: 'failure', found: '0 of 3 responding in time, 2 late, leader: unknown' },
  ]);
  expect(about(clients[0])).toMatchObject([
    {
      state: 'failure',
      found: expect.stringContaining('accepts connections, but does not answer in time'),
      advice: expect.stringMatching(/CPU quota.*TLS handshakes and logins/),
    },
  ]);
  expect(about('n1'), 'it is not tested as a stopped member').toEqual([]);
  expect(about(down)).toMatchObject([{ advice: expect.stringContaining('start the member') }]);
  expect(status.output).toMatch(/^warning: \S+ and \S+ accept connections, but do not answer in time/m);
});

it('one late member of three cannot have a leader', () => {
  const views = [true, false, false].map((isLate, i) => ({
    address: `n${i}:1`,
    name: `n${i}`,
    status: undefined,
    isLate,
  }));
  expect(examineCluster(views)[0]).toMatchObject({
    found: expect.stringContaining('leader: none'),
    advice: expect.stringContaining('must be running'),
  });
});
