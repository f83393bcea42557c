/** The life cycle of a cluster under systemd, with authentication and the commands of docs/operations/deploy.md. */
import { afterAll, afterEach, beforeAll, expect, test } from 'vitest';
import { until } from '../support/until.js';
import { underLoad } from './load.js';
import type { Members } from './members.js';
import { hosts, page, Site } from './site.js';

const [first, second, third] = ['10.0.0.1', '10.0.0.2', '10.0.0.3'] as const;
const three = hosts(1, 2, 3);
const five = hosts(2, 3, 4, 5, 6);
const site = new Site();
let members: Members;

const unit = async (host: string, property: string) =>
  (await site.on(host, `systemctl show quorate --value --property ${property}`)).trim();

beforeAll(async () => {
  members = await site.deploy();
});
afterEach(async ({ task }) => {
  if (task.result?.state === 'fail') console.error(await site.logs());
});
afterAll(() => site.remove());

test('three hosts form a cluster, and no join file is left behind', async () => {
  await members.settled(three);
  expect((await members.only(third).config.get('prod/greeting'))?.text()).toBe('hello');
  expect(await site.type(`ls; ssh ${first} ls`)).not.toContain('.join');
});

test('the hosts have separate clocks', async () => {
  const journal = await site.on(second, 'journalctl -u quorate -o json | grep -m1 "member is up"');
  const { MESSAGE, __REALTIME_TIMESTAMP } = JSON.parse(journal);
  expect(new Date(JSON.parse(MESSAGE).time).getTime() - __REALTIME_TIMESTAMP / 1_000).toBeGreaterThan(10_000);
});

test('the unit receives the readiness notification and sandboxes the member', async () => {
  expect(await unit(first, 'StatusText')).toBe('member n1 at 10.0.0.1:7101');
  const pid = await unit(first, 'MainPID');
  const status = await site.on(first, `cat /proc/${pid}/status`);
  for (const line of [/^Uid:\t[1-9]/m, /^CapBnd:\t0+$/m, /^NoNewPrivs:\t1/m]) expect(status).toMatch(line);
  expect(await site.on(first, `findmnt --task ${pid} --noheadings --output OPTIONS /`)).toMatch(/^ro,/);
  console.log(await site.on(first, 'set -o pipefail; systemd-analyze security --threshold=20 quorate | tail -1'));
});

test('a killed member is restarted', async () => {
  await site.on(second, 'systemctl kill --signal=KILL quorate');
  await members.settled(three);
  expect(await unit(second, 'NRestarts')).toBe('1');
});

test('invalid settings fail the start, and the log names the line', async () => {
  const restart = (settings: string) =>
    site.on(second, `echo '${settings}' > /etc/quorate/settings.yml; systemctl restart quorate`);
  await expect(restart('raft: { election: soon }')).rejects.toThrow('quorate.service failed');
  expect(await unit(second, 'SubState')).toBe('failed');
  expect(await site.logs()).toContain('/etc/quorate/settings.yml:1:');
  await restart('');
  await members.settled(three);
});

test("a new certificate is installed without a restart, and another member's is rejected", async () => {
  const pid = await unit(second, 'MainPID');
  const install = (host: string) =>
    site.type(`quorate invite n2 ${second}; scp n2.join ${host}:; ssh ${host} "$install n2.join"`);
  await expect(install(third)).rejects.toThrow('n2.join belongs to a different member');
  const ask = `const s = tls.connect(7101, '${second}', { ca: fs.readFileSync('certs/ca.crt') }, () => { console.log(s.getPeerCertificate().serialNumber); s.destroy() })`;
  const serial = () => site.type(`node -e "${ask}"`);
  const before = await serial();
  await install(second);
  await until('the member presents the new certificate', async () => (await serial()) !== before, 60_000, 1_000);
  expect(await unit(second, 'MainPID')).toBe(pid);
});

test('after a power outage, the first host starts alone and the cluster recovers with the others', async () => {
  await Promise.all(three.map((host) => site.powerOff(host)));
  for (const host of three) {
    await site.powerOn(host);
    await until(
      'the unit is running',
      async () => (await unit(host, 'SubState').catch(String)) === 'running',
      60_000,
      500,
    );
  }
  await members.settled(three);
});

test('a new version is installed under load', async () => {
  await site.type(`sed -i 's/"version": ".*"/"version": "99.0.0"/' checkout/package.json
    tar -czf quorate.tar.gz --owner=0 --group=0 --transform s/^checkout/quorate-99.0.0/ checkout`);
  await underLoad(members.client(three), () => site.follow('Install a new version'));
  for (const host of three) expect((await members.only(host).cluster.status()).serverVersion).toBe('99.0.0');
});

test('the bootstrap member fails while it is the leader, and is replaced under load', async () => {
  await site.boot(hosts(4));
  await members.only(first).cluster.transferLeadership('n1');
  await underLoad(members.client(three), async () => {
    await site.powerOff(first);
    await site.follow('Replace a failed node');
    await members.settled(hosts(2, 3, 4));
  });
});

test('the replaced member stops and stays down when its host returns', async () => {
  await site.powerOn(first);
  await until(
    'the member learns of its removal',
    async () => (await site.logs()).includes('n1 was removed'),
    60_000,
    1_000,
  );
  await until('the unit has stopped', async () => (await unit(first, 'SubState')) === 'dead', 60_000, 500);
  expect(await unit(first, 'Result')).toBe('success');
});

test('a member that lost its disk is replaced with the same name and address', async () => {
  await site.on('10.0.0.4', 'systemctl stop quorate; rm -r /var/lib/quorate /etc/quorate');
  const commands = page.blocks('sh', 'Replace a failed node').join('').replace('replace n1 n4', 'replace n4 n4');
  await underLoad(members.client(hosts(2, 3, 4)), () => site.type(commands));
  await members.settled(hosts(2, 3, 4));
});

test('five hosts survive the loss of two', async () => {
  await site.boot(hosts(5, 6));
  await underLoad(members.client(hosts(2, 3, 4)), () => site.follow('Add a node'));
  const { leader, followers } = await members.settled(five);
  await underLoad(members.client(five), () =>
    Promise.all([leader, ...followers.slice(0, 1)].map((host) => site.powerOff(host))),
  );
});
