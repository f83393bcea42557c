/** Follows docs/operations/production.md from its own text, on hosts with systemd, with Prometheus and a client. */
import { cpSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { afterAll, afterEach, expect, onTestFinished, test } from 'vitest';
import { parse, stringify } from 'yaml';
import { present } from '../../src/base/assert.js';
import type { Finding } from '../../src/cli/doctor/findings.js';
import { connect, ServicePicker } from '../../src/client/index.js';
import { removeDirectory, temporaryDirectory } from '../../src/testing/cleanup.js';
import { killAll, launch } from '../compat/processes.js';
import { Page, root } from '../docs/page.js';
import { until } from '../support/until.js';
import { hosts, Site } from './site.js';

const page = new Page('docs/operations/production.md');
const installCli = new Page('docs/reference/installation.md').blocks('sh', 'The archive').join('');
const [members, applications] = [hosts(1, 2, 3), hosts(11, 12)];
const site = new Site();
const prometheus = temporaryDirectory('quorate-');

/** The reader's own program. */
const web = `#!/usr/bin/env node
const { limit } = JSON.parse(require('fs').readFileSync('conf/limits.json'));
if (limit < 1) throw new Error('the limit must be positive');
require('http').createServer((request, response) => response.end(String(limit))).listen(process.env.PORT);
`;

const remaining = page.blocks('sh');
/** Returns the page's next block of commands. */
const next = () => present(remaining.shift(), 'the page has another block');
const save = (name: string, text: string) => site.type(`cat > ${name} <<'END'\n${text}END`);

/** Waits until plain `doctor`, which must exit with 0, warns about exactly these checks. */
async function expectWarnings(...checks: Finding['check'][]): Promise<void> {
  const warnings = async () => {
    const { findings }: { findings: Finding[] } = JSON.parse(await site.type('quorate doctor --json --timeout 20s'));
    return [...new Set(findings.filter(({ state }) => state !== 'ok').map(({ check }) => check))];
  };
  await expect.poll(warnings, { timeout: 60_000, interval: 2_000 }).toEqual(checks);
}

afterEach(async ({ task }) => {
  if (task.result?.state !== 'fail') return;
  console.error(await site.logs());
  for (const host of applications) console.error(await site.on(host, 'cat /home/admin/web.log').catch(String));
});
afterAll(async () => {
  await killAll();
  await site.remove();
  await removeDirectory(prometheus);
});

test('steps 1 and 2: three members with TLS, authentication and backups', async () => {
  await site.open([...members, ...applications]);
  // The checklist asks for NTP and SSDs, whereas these hosts have wrong clocks and share a disk that may be busy.
  for (const host of members)
    await site.on(
      host,
      `rm /etc/systemd/system/quorate.service.d/clock.conf
      mkdir /var/lib/quorate && mount -t tmpfs -o size=8g tmpfs /var/lib/quorate`,
    );
  await site.type(`sudo rm /usr/local/bin/quorate\n${installCli}`);
  await save('settings.yml', page.blocks('yaml').join(''));
  await site.install(() => site.type(next()));
  await expectWarnings('monitoring', 'quotas');
});

test('step 3: quotas', async () => {
  await site.type(next());
  await expectWarnings('monitoring');
  const anonymous = `quorate config list prod --endpoints ${members[0]}:7101 --cacert certs/ca.crt`;
  await expect(site.type(`QUORATE_CONTEXTS_FILE=none ${anonymous}`)).rejects.toThrow(/authenticat|log in/);
});

test('step 4: Prometheus scrapes every member', async () => {
  await site.type(next());
  const config = parse(new Page('docs/operations/monitoring.md').blocks('yaml', 'Prometheus metrics').join(''));
  writeFileSync(path.join(prometheus, 'prometheus.yml'), stringify({ ...config, global: { scrape_interval: '2s' } }));
  cpSync(path.join(root, 'deploy/prometheus/alerts.yml'), path.join(prometheus, 'alerts.yml'));
  for (const file of ['certs/ca.crt', 'prometheus.token'])
    writeFileSync(path.join(prometheus, path.basename(file)), await site.type(`cat ${file}`));
  launch(
    ['prometheus', '--config.file=prometheus.yml', '--storage.tsdb.path=data', '--web.listen-address=127.0.0.1:0'],
    {
      cwd: prometheus,
      env: { PATH: process.env.PATH },
      stdio: 'ignore',
    },
  );
  await expectWarnings();
  await expect(site.type('quorate doctor --production')).rejects.toThrow(/checks? failed/);
});

test('step 5: two instances run, and a direct write is rejected', async () => {
  await site.type(next());
  await save('web', web);
  await save('start.sh', next());
  for (const host of applications)
    await site.type(`chmod +x web; scp quorate.tar.gz web.token certs/ca.crt web start.sh ${host}:
      ssh ${host} sh -e <<'END'\n${installCli}setsid sh start.sh > web.log 2>&1 < /dev/null &\nEND`);
  const passing = async () => (await site.type('quorate service instances prod/web').catch(String)).match(/PASSING/g);
  await until('both instances are healthy', async () => (await passing())?.length === 2, 120_000, 1_000);
  await expect(site.type(`quorate config put prod/web/limits.json '{"limit": 5}'`)).rejects.toThrow('release');
});

test('step 6: doctor is clean, and a bad change is rolled back without a failed request', async () => {
  const doctor = next();
  await expect
    .poll(() => site.type(`${doctor.trim()} 2>&1 || echo "exit code $?"`), { timeout: 60_000, interval: 2_000 })
    .toMatch(/canary releases protect 1 service[\s\S]*\nNothing to do\.\s*$/);

  const [ca, token] = await Promise.all([site.type('cat certs/ca.crt'), site.type('cat web.token')]);
  const client = connect({ endpoints: members.map((host) => `${host}:7101`), tls: { ca }, token: token.trim() });
  onTestFinished(() => client.close());
  const picker = new ServicePicker(client.registry, { namespace: 'prod' });
  const responses = new Set<string>();
  let output: string | undefined;
  const released = site.type(`${next().trim()} 2>&1 || echo "exit code $?"`).catch(String);
  void released.then((text) => {
    output = text;
  });
  const call = async () => {
    responses.add(await picker.fetch('web', '/').then((response) => response.text(), String));
    return output !== undefined;
  };
  await until('the release has ended', call, 300_000, 50);
  expect(output).toMatch(/rolled back after .*rejected[\s\S]*exit code [1-9]/);
  expect([...responses]).toEqual(['10']);
  expect(await site.type('quorate config get prod/web/limits.json')).toContain('{"limit": 10}');
  await expectWarnings();
  expect(remaining).toEqual([]);
});
