/** Runs the agent's parts against fake members, which can fail one request at an exact moment. */
import dns from 'node:dns';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type IncomingMessage } from 'node:http';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { text } from 'node:stream/consumers';
import { expect, it, onTestFinished, vi } from 'vitest';
import { eraHeader, lineageHeader } from '../../../src/base/lineage.js';
import { silentLog } from '../../../src/base/log.js';
import { AgentCredentials } from '../../../src/programs/agent/credentials.js';
import type { Definitions } from '../../../src/programs/agent/definition-files.js';
import { HostSession } from '../../../src/programs/agent/host-session.js';
import { Members } from '../../../src/programs/agent/members.js';
import { Registrar } from '../../../src/programs/agent/registrar.js';
import { freePort } from '../../support/ports.js';
import { until } from '../../support/until.js';

/** @param statusOf returns undefined to leave the request unanswered */
async function fakeMember(
  statusOf: (request: IncomingMessage, body: string) => number | undefined,
  reply = {},
  headers = {},
) {
  const server = createServer(async (request, response) => {
    const status = statusOf(request, await text(request).catch(() => ''));
    if (status) response.writeHead(status, headers).end(JSON.stringify({ leaseMs: 500, ...reply }));
  });
  const port = await freePort();
  await once(server.listen(port, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close().closeAllConnections());
  return `127.0.0.1:${port}`;
}

function connectTo(...addresses: string[]): Members {
  const members = new Members(addresses, undefined);
  onTestFinished(() => members.close());
  return members;
}

function startSession(members: Members, scripts: Definitions['scripts'] = new Map(), log = silentLog): void {
  const host = { node: 'web-1', address: '127.0.0.1', meta: undefined };
  const definitions = { all: [], checkIds: [], scripts, ignored: [], settings: {} };
  const session = new HostSession(
    host,
    definitions,
    members,
    new AgentCredentials({ endpoints: [] }, silentLog),
    log,
    () => {},
  );
  const running = session.run();
  onTestFinished(() => {
    session.stop();
    return running;
  });
}

it('gives up a blocking query on a hung member that a DNS query, not a heartbeat, has failed on', async () => {
  const hung = await fakeMember(() => undefined);
  const members = connectTo(hung, await fakeMember(() => 200));
  members.current = hung;
  const { signal } = new AbortController();
  const blocked = members.send(hung, { method: 'GET', path: '/v1/kv/a?index=1', headers: {}, body: '', signal });
  await expect(members.put('internal/agent/dns', {}, '', 1)).rejects.toThrow('timed out');
  startSession(members);
  await expect(blocked).rejects.toThrow('stopped responding');
});

it('joins through a DNS name whose other addresses lead to members without a quorum', async () => {
  const [hosts, port] = [['127.0.0.1', '127.0.0.2', '127.0.0.3'], await freePort()];
  const found = hosts.map((address) => ({ address, family: 4 }));
  let hasJoined = false;
  for (const host of hosts) {
    const server = createServer((_request, response) => {
      if (host !== '127.0.0.3') return void response.writeHead(500, { connection: 'close' }).end('No cluster leader');
      hasJoined = true;
      response.end('{}');
    });
    await once(server.listen(port, host), 'listening');
    onTestFinished(() => void server.close().closeAllConnections());
  }
  const { lookup } = dns;
  onTestFinished(() => void Object.assign(dns, { lookup }));
  Object.assign(dns, {
    lookup: (_host: string, _options: object, done: (error: null, all: typeof found) => void) => done(null, found),
  });
  const logged: unknown[] = [];
  const record = (fields: object) => logged.push(fields);
  const warn = vi.fn(record);
  startSession(connectTo(`members.test:${port}`), undefined, { ...silentLog, info: record, warn });
  await until('the agent has joined', () => hasJoined && JSON.stringify(logged).includes('"member"'));
  expect(new Set(JSON.stringify(logged).match(/members\.test:[\d#]+/g))).toEqual(new Set([`members.test:${port}`]));
  expect(warn).toHaveBeenCalledOnce();
});

it('returns to a load balancer from learned addresses that have never responded', async () => {
  const balancer = await fakeMember(() => 200);
  const members = connectTo(balancer);
  members.learn([await fakeMember(() => undefined), await fakeMember(() => undefined)]);
  await members.put('internal/agent/heartbeat/web-1', {}, '', 60_000);
  members.avoid(balancer);
  members.avoidReader(balancer);
  await expect(members.put('internal/agent/heartbeat/web-1', {}, '', 60_000)).rejects.toThrow('never responded');
  await until('writes and reads use the balancer', () => members.current === balancer && members.reader === balancer);
});

it.each([
  ['lineage', '9-2', '9-2-a'],
  ['era', '9-1', '9-1-b'],
])('sends a learned address only probes, until it shows the %s of a configured one', async (_, lineage, era) => {
  const requests: string[] = [];
  const own = { [lineageHeader]: '9-1', [eraHeader]: '9-1-a' };
  const shown = { [lineageHeader]: lineage, [eraHeader]: era };
  const tunnel = await fakeMember(() => 200, {}, own);
  const learned = await fakeMember(
    ({ url, headers }) => requests.push(`${url} ${headers.authorization}`) && 200,
    {},
    shown,
  );
  const members = connectTo(tunnel);
  const heartbeat = () => members.put('internal/agent/heartbeat/a', { authorization: 'secret' }, '', 60_000);
  await heartbeat();
  members.learn([learned]);
  members.avoid(tunnel);
  await expect(heartbeat()).rejects.toMatchObject({
    reason: 'the address leads to another cluster',
    mayHaveArrived: false,
  });
  members.avoid(tunnel);
  expect([members.current, members.count]).toEqual([tunnel, 1]);

  Object.assign(shown, own);
  await until('the address has been probed again', () => {
    members.avoid(tunnel);
    return members.current === learned;
  });
  await heartbeat();
  await heartbeat();
  const [probe, sent] = ['/v1/status/leader undefined', '/v1/internal/agent/heartbeat/a secret'];
  expect(requests).toEqual([probe, probe, sent, sent]);
});

it('leaves a failed member alone until it needs it again', async () => {
  const requests = { left: 0, other: 0 };
  let failing: keyof typeof requests = 'left';
  const fake = (name: keyof typeof requests) =>
    fakeMember(({ socket }) => {
      requests[name]++;
      return name === failing ? void socket.destroy() : 200;
    });
  const left = await fake('left');
  const members = connectTo(left, await fake('other'));
  members.current = members.reader = left;
  startSession(members);
  await until('the other member has taken over', () => requests.other >= 2);
  const before = { ...requests };
  await until('it has had more heartbeats', () => requests.other >= before.other + 6);
  expect(requests.left).toBe(before.left);
  failing = 'other';
  await until('reads are back', () => members.reader === left && requests.left > before.left);
});

it("does not give the heartbeats' connection to a blocking query", async () => {
  const ports: unknown[] = [];
  const member = await fakeMember(({ method, socket }) => {
    ports.push(socket.remotePort);
    return method === 'PUT' ? 200 : undefined;
  });
  const members = connectTo(member);
  const heartbeat = () => members.put('internal/agent/heartbeat/web-1', {}, '', 60_000);
  await heartbeat();
  const { signal } = new AbortController();
  members.send(member, { method: 'GET', path: '/v1/kv/a?index=1', headers: {}, body: '', signal }).catch(() => {});
  await until('the query has arrived', () => ports.length === 2);
  await heartbeat();
  expect(ports[2]).toBe(ports[0]);
});

it('repeats a check result whose heartbeat failed, without waiting for the next probe', async () => {
  const timing = { intervalMs: 3_600_000, timeoutMs: 60_000 };
  const checks = [{ id: 'disk', name: 'disk', status: 'critical', definition: { script: true, ...timing } }];
  const reports: string[] = [];
  const member = await fakeMember((_, body) => (body.includes('"disk"') && reports.push(body) === 1 ? 500 : 200), {
    checks,
  });
  const script = { ...timing, rise: 1, fall: 1, kind: 'script', args: [process.execPath, '--version'] } as const;
  startSession(connectTo(member), new Map([['disk', script]]));
  const repeated = await until('the result is sent again', () => reports[1]);
  expect(JSON.parse(repeated).Results).toMatchObject([{ ID: 'disk', Status: 'passing' }]);
});

it('probes at startup, because the stored status may be from before a reboot', async () => {
  const timing = { intervalMs: 86_400_000, timeoutMs: 60_000 };
  const definition = { tcp: `127.0.0.1:${await freePort()}`, ...timing };
  const checks = [{ id: 'web', name: 'web', status: 'passing', reportedAtMs: 1, definition }];
  const bodies: string[] = [];
  startSession(connectTo(await fakeMember((_, body) => bodies.push(body) && 200, { checks })));
  const report = await until('a result is sent', () => bodies.find((body) => body.includes('"web"')));
  expect(JSON.parse(report).Results).toMatchObject([{ ID: 'web', Status: 'critical' }]);
});

it('rereads the token file when a registration is denied', async () => {
  const directory = mkdtempSync(path.join(tmpdir(), 'quorate-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const tokenFile = path.join(directory, 'token');
  writeFileSync(tokenFile, 'narrow', { mode: 0o600 });
  const credentials = new AgentCredentials({ endpoints: [], tokenFile }, silentLog);
  writeFileSync(tokenFile, 'wide');
  const seen: unknown[] = [];
  const member = await fakeMember(({ method, headers }) =>
    method === 'PUT' && seen.push(headers.authorization) === 1 ? 403 : 200,
  );
  const registrar = new Registrar(connectTo(member), { headers: {}, sync: async () => {} }, credentials, silentLog);
  onTestFinished(() => registrar.stop());
  await registrar.register([
    { file: 'web.json', kind: 'service', id: 'web', body: '{}', token: undefined, namespace: undefined },
  ]);
  expect(seen).toEqual(['Bearer narrow', 'Bearer wide']);
});
