import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { type AddressInfo, connect } from 'node:net';
import { createServer } from 'node:tls';
import { expect, it, onTestFinished, vi } from 'vitest';
import { certifyMember } from '../../src/cli/pki/authority.js';
import { XdsRelay } from '../../src/cli/xds/relay.js';
import { findXdsServers } from '../../src/cli/xds/servers.js';
import { authority } from '../support/certificates.js';
import { FaultyHost, pass } from '../support/faulty-host.js';
import { freezeTime } from '../support/virtual-time.js';

vi.mock('../../src/cli/xds/servers.js');

const ca = await authority();
const certificate = await certifyMember(ca, ca.cluster, 'n1', ['127.0.0.1']);

it.each([
  ['waits for a member that is slow to finish TLS', { acceptMs: 8_000 }, false, 9_000],
  ['does not wait for a frozen member if another one responds', { state: 'hanging' }, true, 3_000],
  ['does not wait for one whose packets are dropped', { state: 'dropping' }, true, 3_000],
])('the xDS relay %s', async (_name, faults, hasOther, withinMs) => {
  const member = createServer(certificate, (socket) => socket.on('error', () => {}).write('hello'));
  await once(member.listen(0, '127.0.0.1'), 'listening');
  const { port } = member.address() as AddressInfo;
  const host = Object.assign(await FaultyHost.start(port), faults);
  const addresses = [host.port, ...(hasOther ? [port] : [])].map((each) => `127.0.0.1:${each}`);
  vi.mocked(findXdsServers).mockResolvedValue({ addresses, advertised: undefined, unreachable: [] });
  const relay = new XdsRelay({ endpoints: [], tls: { ca: ca.cert } }, () => {});
  onTestFinished(() => relay.close().then(() => void member.close()));
  const { GRPC_XDS_BOOTSTRAP = '' } = await relay.start({ id: 'a', zone: undefined });
  const relayPort = /127\.0\.0\.1:(\d+)/.exec(await readFile(GRPC_XDS_BOOTSTRAP, 'utf8'))?.[1];
  freezeTime();
  const program = connect(Number(relayPort), '127.0.0.1').on('error', () => {});
  expect(await pass(withinMs, () => program.bytesRead > 0)).toBe(true);
  expect(host.open).toBe(hasOther ? 0 : 1);
});
