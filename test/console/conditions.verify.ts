/** Puts a cluster in each condition, and looks for it in every view. A view with an exception must not list it. */

import { once } from 'node:events';
import { connect as connectTls } from 'node:tls';
import { expect, it, onTestFinished } from 'vitest';
import { present } from '../../src/base/assert.js';
import { type ConditionKind, conditionTypes, type View } from '../../src/base/conditions/table.js';
import { KNOWN_LEVEL } from '../../src/base/levels.js';
import type { Finding } from '../../src/cli/doctor/findings.js';
import type { ClusterCondition } from '../../src/client/index.js';
import { parseGrant } from '../../src/core/model/grant-text.js';
import { ClientCertificates } from '../../src/net/tls/client-certificates.js';
import { runCli } from '../cli/run-cli.js';
import { put, register, setStatus } from '../core/machine/builders.js';
import { WALL } from '../core/machine/driver.js';
import { begin, evidence, move } from '../core/machine/release-builders.js';
import { startApi } from '../server/api-client.js';
import { authority, clientTexts, credentialsOf, memberTexts } from '../support/certificates.js';
import { FakeReplica } from '../support/fake-replica.js';
import { freePorts } from '../support/ports.js';
import { Users } from '../support/users.js';
import { confirm, describeInBrowser, expectAccessible, sees } from './in-browser.js';

const dayMs = 86_400_000;
const origin = { kind: 'region', name: 'eu' };
const replicas = { namespace: 'quorate-sync', service: 'eu' };

interface Options {
  readonly level?: number;
  readonly expectsAuth?: boolean;
  /** Enables TLS, with a member certificate that lasts this long. */
  readonly certificateDays?: number;
}

async function startMember({ level = KNOWN_LEVEL, certificateDays, expectsAuth }: Options = {}) {
  const replica = Object.assign(new FakeReplica({ level }), { leadsSinceMs: Date.now() });
  replica.advance(Date.now() - WALL - 60_000);
  const ca = certificateDays === undefined ? undefined : await authority();
  const credentials = ca && credentialsOf(await memberTexts(ca, 'n1', certificateDays));
  const tls = credentials && {
    ...({ credentials, minVersion: 'TLSv1.2', certificates: 'optional', allowsPlaintext: () => true } as const),
    clients: new ClientCertificates(credentials),
  };
  const api = await startApi(
    undefined,
    { tls, expectsAuth, alarms: { set: (kind, all) => replica.raise(kind, all) } },
    replica,
  );
  onTestFinished(() => api.stop());
  const { port } = api.server;
  const address = `127.0.0.1:${port}`;
  Object.assign(replica, { members: [{ ...replica.members[0], clientAddress: address }] });
  const quorate = (line: string, typed: string[] = []) => runCli(line, { endpoints: address, typed });
  await quorate('config put prod/motd hello');
  const add = (id: string, fields = {}, ttlMs = dayMs, name = { namespace: 'prod', service: 'web' }) => {
    const json = { ...name, id, address: '127.0.0.1', port: id.length, ...fields };
    replica.apply({ ...register(id, json, '', ttlMs), ...name });
  };
  const evacuate = () => {
    const fields = { patterns: ['prod/w*'], excluded: [], region: 'eu', operatorName: 'ann', reason: 'flood' };
    const { revision } = replica.apply({ kind: 'setEvacuation', step: 'request', revision: 0, ...fields });
    replica.apply({ kind: 'setEvacuation', step: 'start', revision, ...fields });
  };
  const metrics = async () => (await fetch(`http://${address}/metrics`)).text();
  return { replica, ca, port, address, quorate, add, evacuate, metrics };
}

type Member = Awaited<ReturnType<typeof startMember>>;

interface Case extends Options {
  enter(member: Member): unknown;
  /** Every view without an exception must show it. */
  readonly text: string | RegExp;
  /** The text that each view with an exception shows instead. */
  readonly instead?: Partial<Record<View, RegExp>>;
}

const cases: Record<ConditionKind, Case> = {
  'no-quorum': {
    enter: ({ replica }) => replica.loseLeader(),
    text: /the cluster has no quorum/i,
    instead: { status: /no majority/, doctor: /failure .*leader: none/ },
  },
  alarm: {
    enter: ({ replica }) =>
      replica.raise('clock', [{ kind: 'clock', member: replica.memberId, since: 1, message: 'n1 is late' }]),
    text: /n1 is late/i,
  },
  'member-down': {
    async enter({ replica }) {
      const [clientAddress, peerAddress] = (await freePorts(2)).map((port) => `127.0.0.1:${port}`);
      Object.assign(replica, {
        members: [...replica.members, { id: 2, name: 'n2', learner: true, clientAddress, peerAddress }],
      });
    },
    text: 'n2 is unreachable',
    instead: { status: /n2 +unreachable/, doctor: /failure +ports +n2/, metrics: /^quorate_members 2$/m },
  },
  'auth-disabled': { expectsAuth: true, enter() {}, text: /authentication is disabled, and other hosts can reach n1/i },
  'member-not-voting': {
    enter: ({ replica }) => Object.assign(replica, { recovering: true }),
    text: 'n1 lost its data and is recovering',
    instead: { status: /n1 +leader, recovering/ },
  },
  'member-behind': {
    enter({ replica }) {
      const status = replica.status();
      const lag = { isDisconnected: false, missesCommits: true };
      Object.assign(replica, { status: () => ({ ...status, lag, commitIndex: status.appliedIndex + 2_000 }) });
    },
    text: 'n1 is 2,000 entries behind',
  },
  'memory-quota': {
    enter({ replica }) {
      replica.apply(put('large', '.'.repeat(500_000)));
      replica.quotaBytes = Math.floor(replica.space.usedBytes / 0.855);
    },
    text: /data size is at 85% of the memory quota/i,
    instead: { doctor: /warning +memory +n1 +the data uses/ },
  },
  upgrade: { level: KNOWN_LEVEL - 1, enter() {}, text: /an upgrade is unfinished/i },
  'znode-acls': {
    enter: ({ replica }) => Object.assign(replica.machine.znodes.records, { restricted: 2 }),
    text: '2 znodes have ACLs',
  },
  drill: {
    enter: ({ replica: { machine } }) =>
      Object.defineProperty(machine, 'era', { value: { ...machine.era, isDrill: true } }),
    text: /this cluster is a drill copy/i,
  },
  'member-certificate': {
    certificateDays: 20,
    enter() {},
    text: /the certificate of n1 expires/i,
    instead: { doctor: /warning +certificates +n1 +its certificate/ },
  },
  'client-certificate': {
    certificateDays: 365,
    async enter({ ca, port }) {
      const socket = connectTls({ host: '127.0.0.1', port, ...(ca && (await clientTexts(ca, 'web', 5))) });
      await once(socket, 'secureConnect');
      socket.end();
    },
    text: /the client certificate of web/i,
  },
  token: {
    async enter({ replica, address }) {
      const users = new Users(replica);
      const authorization = `Bearer ${users.token(users.with().name, 'ci', [], -1_000)}`;
      await fetch(`http://${address}/api/v1/cluster`, { headers: { authorization } });
    },
    text: /token ci of user1 (?:has )?expired/i,
  },
  freeze: {
    enter: ({ quorate }) => quorate('config freeze prod --until 1h --comment sale'),
    text: 'prod is frozen until',
  },
  'release-waiting': {
    enter({ replica }) {
      const { revision: id } = replica.apply(begin({ motd: 'hi' }));
      const { releases } = replica.machine;
      const release = () => present(releases.get('prod', id), 'the release exists');
      for (let rounds = 0; rounds < 1_000 && release().state === 'RUNNING'; rounds++) {
        replica.advance(5_000);
        const seen = { movedAt: release().movedAt, round: releases.analysisResultOf(release())?.round ?? 0 };
        const inconclusive = evidence({ consumers: 0 }, {}, 'a member is silent');
        replica.apply({ kind: 'releaseJudge', namespace: 'prod', id, ...seen, evidence: inconclusive, nextLimit: 300 });
      }
    },
    text: /the release of prod\/motd is paused and needs a decision/i,
  },
  'release-paused': {
    enter: ({ replica }) => replica.apply(move(replica.apply(begin({ motd: 'hi' })).revision, 'HOLD')),
    text: 'the release of prod/motd is paused: why not',
    instead: { console: /paused/i },
  },
  'proposal-blocked': {
    async enter({ quorate }) {
      await quorate('config put prod/motd later --at +1h');
      await quorate('config put prod/motd now');
    },
    text: 'is scheduled, but cannot be published',
  },
  'proposal-held': {
    async enter({ quorate, replica }) {
      await quorate('config put prod/motd later --at +1h');
      replica.fork();
    },
    text: 'is held and needs a decision',
  },
  evacuation: {
    enter({ add, evacuate }) {
      add('a');
      add('eu.x', { origin });
      evacuate();
    },
    text: 'prod/w* is evacuated to region eu',
  },
  failover: {
    enter: ({ add }) => add('eu.x', { origin }),
    text: 'prod/web has 0 healthy local instances, and uses 1 instance of region eu',
    instead: { console: /is in failover to region eu/ },
  },
  'unconfirmed-copies': {
    enter({ add, replica }) {
      add('eu.x', { origin }, 5_000);
      replica.advance(6_000);
    },
    text: /of region eu, SUSPECT and last confirmed/,
  },
  'region-sync': {
    enter: ({ add }) => add('r1', { origin, metadata: { problem: 'a permission is missing' } }, dayMs, replicas),
    text: /region sync eu: a permission is missing/i,
  },
  'instance-address': {
    enter({ add }) {
      add('a', { address: '127.0.0.1:8080' });
      add('v6', { address: '::1' });
    },
    text: '1 instance of prod/web has an address that is not a host name or an IP address: a ("127.0.0.1:8080")',
  },
};

describeInBrowser('the conditions', (visit) => {
  it.for(Object.entries(cases))('%s is in every view', async ([kind, { enter, text, instead = {}, ...options }]) => {
    const { except } = conditionTypes[kind as ConditionKind];
    expect(Object.keys(instead).sort()).toEqual(Object.keys(except).sort());
    const member = await startMember(options);
    const { quorate, metrics } = member;
    const series = `quorate_conditions{kind="${kind}"}`;
    const listed = async (): Promise<ClusterCondition[]> =>
      JSON.parse((await quorate('status --json')).output).conditions;
    await enter(member);
    await expect.poll(listed).toContainEqual(expect.objectContaining({ kind }));
    for (const view of ['status', 'doctor'] as const) {
      const { output, errors } = await quorate(view);
      expect(output + errors).toMatch(instead[view] ?? text);
      if (instead[view]) expect(output).not.toMatch(text);
    }
    await expect.poll(metrics).toMatch(instead.metrics ?? `${series} 1`);
    if (instead.metrics) expect(await metrics()).not.toContain(series);
    await sees((await (await visit([member.address])).open('/')).locator('main'), instead.console ?? text);
  });

  it('are all absent from a healthy cluster', async () => {
    const { quorate, metrics, address } = await startMember({ certificateDays: 365 });
    expect(JSON.parse((await quorate('status --json')).output)).toMatchObject({ conditions: [], freezes: [] });
    expect(await metrics()).not.toMatch(/^quorate_conditions\S+ [^0]/m);
    await sees(await (await visit([address])).open('/'), 'Nothing needs attention');
  });

  it('show an invalid address on the pages of its service and its instance', async () => {
    const member = await startMember();
    await cases['instance-address'].enter(member);
    const page = await (await visit([member.address])).open('/');
    for (const path of ['/services/prod/web', '/services/prod/web/a']) {
      await page.goto(path);
      await sees(page.locator('main'), cases['instance-address'].text);
    }
    await expectAccessible(page);
  });

  it('show an evacuation as planned, with a way to return', async () => {
    const member = await startMember();
    const { add, quorate, metrics, address } = member;
    add('r1', { origin }, dayMs, replicas);
    await cases.evacuation.enter(member);
    await expect.poll(metrics).toMatch(/^quorate_service_remote_instances\S+ 1$/m);
    expect(await metrics()).toMatch(/^quorate_services_in_failover 0$/m);
    expect(await metrics()).toMatch(/^quorate_condition_start_timestamp_seconds\{kind="evacuation"\} \d/m);
    expect((await quorate('status')).output).toMatch(/note: .* by ann since .*flood.*quorate region return/);

    const page = await (await visit([address])).open('/');
    await sees(page, 'Nothing needs attention');
    await sees(page.getByRole('banner'), 'evacuated');
    for (const path of ['/services/prod/web', '/services/prod/web/a']) {
      await page.goto(path);
      await sees(page, /Evacuated by ann since/);
      await sees(page, /from region eu|The evacuation started the drain/);
      expect(await page.innerText('main')).not.toMatch(/No local instance|failover|Undo drain/);
      await expectAccessible(page);
    }
    await confirm(page, 'End evacuation of prod/w*', 'End evacuation');
    await sees(page, 'a is receiving traffic');
  });
});

it('reports an evacuation whose sync has died, and raises an alarm until it resumes', async () => {
  const { replica, quorate, add, evacuate } = await startMember();
  add('a');
  add('eu.x', { origin }, 5_000);
  evacuate();
  replica.advance(6_000);
  await expect.poll(() => replica.alarms).toMatchObject([{ kind: 'evacuation' }]);
  expect((await quorate('status')).output).toMatch(/local instances of prod\/web get traffic.*quorate region return/);
  const { findings }: { findings: Finding[] } = JSON.parse((await quorate('doctor --json')).output);
  expect(findings).toContainEqual(
    expect.objectContaining({ of: 'prod/w*', state: 'warning', advice: expect.stringContaining('region return') }),
  );
  add('eu.y', { origin });
  await expect.poll(() => replica.alarms).toEqual([]);
});

it('lets `service wait` accept an instance that only an evacuation drains', async () => {
  const { replica, quorate, add, evacuate } = await startMember();
  for (const id of ['a', 'drained']) add(id);
  add('starting', { status: 'STARTING' });
  add('eu.x', { origin });
  evacuate();
  replica.apply(setStatus('drained', 'DRAINING', { operatorName: 'ann' }));
  const wait = (line: string) => quorate(`service wait prod/web${line} --wait 1ms`);
  expect(await wait('/a')).toMatchObject({ code: 1, errors: expect.stringContaining('--accept-evacuated') });
  expect(JSON.parse((await wait('/a --accept-evacuated --json')).output)).toMatchObject({
    usable: [],
    evacuated: ['a'],
  });
  for (const line of ['/drained', '/starting', ' --count 2'])
    expect(await wait(`${line} --accept-evacuated`), line).toMatchObject({ code: 1 });
});

it('names the instances with an invalid address until they are corrected or removed', async () => {
  const { replica, quorate, add, address } = await startMember();
  const found = async () => {
    const { findings }: { findings: Finding[] } = JSON.parse((await quorate('doctor --json')).output);
    return findings.filter(({ check }) => check === 'instances');
  };
  add('a', { address: 'http://127.0.0.1' });
  add('b', { address: '127.0.0.1:8080' }, 5_000);
  await expect.poll(found).toMatchObject([
    {
      of: 'prod/web',
      state: 'warning',
      found: expect.stringContaining('a ("http://127.0.0.1") and b ("127.0.0.1:8080")'),
    },
  ]);
  add('a');
  await expect.poll(found).toMatchObject([{ found: expect.stringMatching(/^1 instance .*: b \(/) }]);
  replica.advance(6_000);
  await expect.poll(found).toEqual([]);

  add('c', { address: '[::1]:80' });
  const users = new Users(replica).enable();
  const seenWith = async (grant: string) => {
    const headers = { authorization: `Bearer ${users.with(grant).secret}` };
    return (await fetch(`http://${address}/api/v1/conditions`, { headers })).json();
  };
  await expect.poll(() => seenWith('service read prod/web')).toMatchObject({ conditions: [{ affected: ['c'] }] });
  expect(await seenWith('service read prod/db')).toMatchObject({ conditions: [] });
});

it('asks before it shortens a freeze', async () => {
  const { quorate } = await startMember();
  const freeze = (until: string, ...typed: string[]) =>
    quorate(`config freeze prod --until ${until} --comment x --json`, typed);
  const minutesLeft = async () =>
    Math.round((JSON.parse((await quorate('status --json')).output).freezes[0].untilMs - Date.now()) / 60_000);
  await freeze('+30m');
  expect((await freeze('+1h', 'n')).errors).not.toContain('shortens');
  expect(await freeze('+5m', 'n')).toMatchObject({ code: 1 });
  expect(await freeze('+5m')).toMatchObject({ code: 4 });
  expect(await minutesLeft()).toBeGreaterThan(30);
  expect(await freeze('+5m --yes')).toMatchObject({
    code: 0,
    errors: expect.stringContaining('warning: this shortens'),
  });
  expect(await minutesLeft()).toBeLessThan(10);
});

it('shows each caller only its own conditions', async () => {
  const member = await startMember();
  for (const kind of ['token', 'release-paused', 'freeze', 'evacuation'] as const) await cases[kind].enter(member);
  const users = new Users(member.replica).enable();
  const kindsFor = async (secret: string) => {
    const headers = { authorization: `Bearer ${secret}` };
    const response = await fetch(`http://${member.address}/api/v1/conditions`, { headers });
    return ((await response.json()) as { conditions: ClusterCondition[] }).conditions.map(({ kind }) => kind);
  };
  const userWith = (name: string, grant: string) => {
    users.change({ action: 'addRole', role: name, grants: [parseGrant(grant)] });
    users.change({ action: 'addUser', user: name, roles: [name], passwordHash: 'none' });
    return users.session(name);
  };
  expect(await kindsFor(userWith('stranger', 'config read test/*'))).toEqual([]);
  expect(await kindsFor(userWith('caller', 'service read prod/web'))).toEqual(['freeze', 'evacuation']);
  expect(await kindsFor(userWith('reader', 'config read prod/*'))).toEqual(['freeze', 'release-paused']);
  await expect.poll(() => kindsFor(users.session('user1'))).toEqual(['token']);
});
