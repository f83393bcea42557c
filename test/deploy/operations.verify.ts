/**
 * Runs the procedures of docs/operations from their own text, on a cluster under systemd with TLS and authentication.
 * One client keeps running throughout, and may fail no request unless the procedure stops the cluster.
 */
import { once } from 'node:events';
import { mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { text } from 'node:stream/consumers';
import { connect as connectTls } from 'node:tls';
import { afterAll, afterEach, beforeAll, expect, onTestFinished, test } from 'vitest';
import { parse } from 'yaml';
import { connect, type QuorateClient } from '../../src/client/index.js';
import { launch, stop } from '../compat/processes.js';
import { Page } from '../docs/page.js';
import { perform, stepsIn } from '../docs/procedure.js';
import { SigningKey } from '../support/issuer.js';
import { until } from '../support/until.js';
import { underLoad } from './load.js';
import type { Members } from './members.js';
import { page as deploy, hosts, programs, Site, securityPage as security } from './site.js';

const audit = new Page('docs/operations/audit.md');
const backups = new Page('docs/operations/backup-and-repair.md');
const monitoring = new Page('docs/operations/monitoring.md');
const quotas = new Page('docs/operations/quotas.md');
const runbook = new Page('docs/operations/runbook.md');
const tuning = new Page('docs/operations/tuning.md');
const upgrade = new Page('docs/operations/upgrade.md');

const [first, fourth] = ['10.0.0.1', '10.0.0.4'] as const;
const three = hosts(1, 2, 3);
const site = new Site();
/** The files of the programs that run outside the cluster. */
const directory = mkdtempSync(path.join(tmpdir(), 'quorate-'));
const local = (name: string) => path.join(directory, name);
let members: Members;
let client: QuorateClient;

const commandsOf = (page: Page, heading: string) => stepsIn(page.section(heading)).join('\n');
const follow = (page: Page, heading: string) => site.type(commandsOf(page, heading));
const onAll = (commands: string) => Promise.all(three.map((host) => site.on(host, commands)));
const state = async () => (await client.config.get('prod/state', { timeoutMs: 60_000 }))?.text();
/** Invites and installs members, which also renews the certificate of one that is running. */
const install = (...numbers: number[]) => site.type(commandsOf(deploy, 'Add a node').replace('5 6', numbers.join(' ')));

/** Copies files from the workstation to the programs. */
async function distribute(...files: string[]): Promise<void> {
  for (const file of files) {
    writeFileSync(local('next'), await site.type(`cat ${file}`), { mode: 0o600 });
    renameSync(local('next'), local(path.basename(file)));
  }
}

beforeAll(async () => {
  members = await site.deploy();
  await members.settled(three);
  await distribute('certs/ca.crt');
  members.access = { tls: { caFile: local('ca.crt') } };
});
afterEach(async ({ task }) => {
  if (task.result?.state === 'fail') console.error(await site.logs());
});
afterAll(async () => {
  await site.remove();
  rmSync(directory, { recursive: true });
});

test('create users, admit anonymous clients, and enable authentication on an open cluster that is in use', async () => {
  await perform(security, 'Access control examples', async (step) => {
    const starts = ['role add web', 'user add ci', 'service account prod/api', 'role add patroni'];
    await site.typeInTerminal(starts.map((start) => step(`quorate ${start}`)).join('\n'));
    await site.type(step('quorate run').replace('…', '--service prod/api --port 8080 -- true'));
  });
  await site.type(monitoring.blocks('sh', 'Prometheus metrics').join(''));
  await site.type(`quorate grant prod/api config write '*'; quorate grant prod/api service register 'prod/*'`);
  await distribute('api.token', 'prometheus.token');
  client = members.client(three, {}, { tokenFile: local('api.token') });
  const anonymous = members.client(three, {}, {});
  await perform(security, 'Clients without credentials', async (step) => {
    const instance = { namespace: 'default', service: 'old', id: 'a', address: programs, port: 80 };
    await site.type(step('quorate grant').split('\nquorate revoke')[0] ?? '');
    await (await anonymous.registry.register(instance)).close();
    expect(await site.type(step('quorate grant').replace(/^.*\n/, ''))).toMatch(/10\.0\.0\.200 .*Regist/);
    await expect(anonymous.registry.register(instance)).rejects.toMatchObject({ reason: 'LOGIN_REQUIRED' });
  });
  await site.type('quorate auth disable --yes');
  await anonymous.config.get('prod/greeting');
  await underLoad(client, () =>
    perform(security, 'Enable authentication', async (step) => {
      expect(await site.type(step('quorate auth enable --dry-run'))).toContain(programs);
      expect(await site.typeInTerminal(step('quorate auth enable  '))).toContain('root');
    }),
  );
  await expect(anonymous.config.get('prod/greeting')).rejects.toMatchObject({ reason: 'LOGIN_REQUIRED' });
});

test('change the settings, and upgrade and restart the members in turn', async () => {
  const settings = [
    commandsOf(backups, 'Scheduled backups'),
    commandsOf(audit, 'Keep the log'),
    commandsOf(tuning, 'Disk space'),
    commandsOf(tuning, 'Resource limits for clients'),
    commandsOf(tuning, 'Disable a protocol'),
  ];
  await onAll(`cat > /etc/quorate/settings.yml << 'END'\n${settings.join('\n')}\nEND`);
  await underLoad(client, async () => {
    expect(await follow(upgrade, 'Rolling upgrade')).toContain('the cluster is at feature level');
  });
  const listBackups = () => site.on(first, 'ls -R /var/backups/quorate');
  await until('a backup was written', async () => (await listBackups()).includes('.snapshot'), 60_000, 1_000);
  await client.config.get('prod/greeting');
  expect(await site.type('quorate audit --who prod/api --what prod/greeting')).toContain('config read');
});

test('inspect the cluster, set quotas and verify the audit log', async () => {
  await site.type('QUORATE_USER=ann quorate config put prod/web/limits.json {}');
  await underLoad(client, async () => {
    for (const [page, heading, output] of [
      [monitoring, 'Check cluster health', /leader/],
      [tuning, 'Size and tune a cluster', /fsync takes/],
      [tuning, 'Memory quota', /compacted up to revision/],
      [quotas, 'Set a quota', /1\.0 GiB/],
      [quotas, 'See usage', /^prod .*\/ 2000/m],
      [audit, 'Query the audit log', /ann .*config put prod\/web\/limits\.json/],
      [audit, 'Detect tampering', /^n3 .* 0$/m],
      [deploy, 'Cluster membership', /n3/],
    ] as const)
      expect.soft(await follow(page, heading), heading).toMatch(output);
  });
});

test('Prometheus scrapes every member, and loads the alert rules', async () => {
  await site.type(`(cd checkout && ${commandsOf(monitoring, 'Alerts')})`);
  await distribute('checkout/alerts.yml');
  const settings = parse(monitoring.blocks('yaml', 'Prometheus metrics').join(''));
  writeFileSync(local('prometheus.yml'), JSON.stringify({ ...settings, global: { scrape_interval: '2s' } }));
  const prometheus = launch(
    [
      'prometheus',
      '--config.file=prometheus.yml',
      '--storage.tsdb.path=metrics',
      '--web.listen-address=127.0.0.1:9090',
    ],
    { cwd: directory, stdio: 'ignore' },
  );
  onTestFinished(async () => void (await stop(prometheus, 'SIGKILL')));
  const get = (route: string) =>
    fetch(`http://127.0.0.1:9090/api/v1/${route}`).then((response) => response.text(), String);
  await until('three targets are up', async () => (await get('query?query=sum(up)')).includes('"3"'), 60_000, 500);
  expect(await get('rules')).toContain('https://git.example.com/quorate/blob/main/docs/operations/runbook.md#');
});

/** Starts an issuer, and a webhook receiver that accepts only test events. */
async function startOutsideServices(): Promise<void> {
  await site.type(`quorate certs member issuer ${programs}`);
  const [cert, key] = [await site.type('cat certs/issuer.crt'), await site.type('cat certs/issuer.key')];
  const issuer = `https://${programs}`;
  const document = JSON.stringify({ issuer, jwks_uri: `${issuer}/keys`, keys: [new SigningKey().jwk] });
  const servers = [
    createTlsServer({ cert, key }, (_request, response) => {
      response.setHeader('content-type', 'application/json').end(document);
    }).listen(443, programs),
    createServer(async (request, response) => {
      response.writeHead(/"type":"[\w.]*test"/.test(await text(request)) ? 200 : 400).end();
    }).listen(80, programs),
  ];
  await Promise.all(servers.map((server) => once(server, 'listening')));
  onTestFinished(() => {
    for (const server of servers) server.close().closeAllConnections();
  });
}

test("run the runbook's commands", async () => {
  await startOutsideServices();
  await site.type(`quorate issuer add outside https://${programs} --audience shop --ca-file certs/ca.crt
    quorate webhook add outside http://${programs}/old --namespace prod
    quorate kv put mounted/a 1
    quorate service register prod/web ${programs}:80 --id w1 --ttl 1h --detach
    quorate config release prod/web/limits.json '{"limit": 1}' --manual
    quorate config pause prod/web/limits.json`);
  const proposal = JSON.parse(await site.type('quorate config propose prod/motd hi --at +1h --json'));
  const values: Record<string, string> = {
    DOCUMENT: 'prod/web/limits.json',
    FILE: 'certs/ca.crt',
    ID: String(proposal.id),
    NAME: 'outside',
    NAMESPACE: 'prod',
    PREFIX: 'mounted/',
    SERVICE: 'web',
    URL: `http://${programs}/new`,
  };
  await underLoad(client, async () => {
    for (const [heading, output] of [
      ['Runbook: alarms and troubleshooting', /leader/],
      ['Alarms', /leader/],
      ['Alarm `nospace`', /MEMORY/],
      ['Alarm `disk`', /DISK/],
      ['Alarm `aside`', /compacted/],
      ['Alarm `record`', /no invalid/i],
      ['Alarm `undo`', /prod\/motd/],
      ['Alarm `evacuation`', /no service .* is evacuated/],
      ['Alarm `webhook`', /1 dropped in total/],
      ['Alarm `issuer`', /outside/],
      ['Alarm `mount`', /mounted\/a/],
      ['Alarm `masterkey`', /master key/i],
      ['Members are down', /leader/],
      ['Overload', /^prod\/api /m],
      ['CPU starvation', /waits for a CPU/],
      ['Slow disk', /leader/],
      ['Tenant quota', /prod/],
      ['Release problems', /limits\.json/],
      ['Region sync', /no region sync is running/],
      ['Old evacuation', /no service .* is evacuated/],
      ['Unhealthy service', /^w1 /m],
      ['Service in failover', /^w1 /m],
    ] as const) {
      const commands = commandsOf(runbook, heading).replace(/\b[A-Z]{2,}\b/g, (name) => values[name] ?? name);
      // `doctor` may report the failing webhook, and a deletion needs a confirmation.
      const typed = site.type(
        commands.replace(/quorate doctor( --timeout \w+)?/, '$& || [ $? = 4 ]').replace('--prefix', '$& --yes'),
      );
      await expect.soft(typed, heading).resolves.toMatch(output);
    }
  });
  await site.type('quorate webhook remove outside; quorate issuer remove outside');
});

test("rotate the running client's token, and reset root's password", async () => {
  await underLoad(client, async (flowing) => {
    await perform(security, 'Token expiry', async (step) => {
      await site.type(`${step('quorate doctor')}\n${step('quorate token create')}`);
      await distribute('api.token');
      await site.type(step('quorate token revoke'));
    });
    await flowing();
    await site.type('echo forgotten-password | quorate user passwd root --new-password-file -');
    await expect(site.type('quorate whoami')).rejects.toThrow('exited with 6');
    await site.typeInTerminal(
      `ssh -t ${first} sudo ${commandsOf(security, 'Reset a lost root password')} --data /var/lib/quorate`,
    );
    expect(await site.type('quorate whoami')).toContain('root');
  });
});

async function serialOf(host: string, ca: string): Promise<string> {
  const socket = connectTls({ host, port: 7101, ca });
  await once(socket, 'secureConnect');
  const { serialNumber } = socket.getPeerCertificate();
  socket.destroy();
  return serialNumber;
}

test('rotate the CA', async () => {
  const oldCa = await site.type('cat certs/ca.crt');
  const serials = await Promise.all(three.map((host) => serialOf(host, oldCa)));
  const readWithOldCa = async () => {
    const other = connect({
      endpoints: `${first}:7101`,
      tls: { ca: oldCa },
      tokenFile: local('api.token'),
      timeoutMs: 5_000,
    });
    await other.config.get('prod/greeting').finally(() => other.close());
  };
  await underLoad(client, () =>
    perform(security, 'Rotate certificates', async (step) => {
      await site.type(step('quorate certs rotate-ca'));
      await install(1, 2, 3);
      await until(
        'all members have reloaded their certificates',
        async () => {
          const now = await Promise.all(three.map((host) => serialOf(host, oldCa)));
          return now.every((serial) => !serials.includes(serial));
        },
        60_000,
        1_000,
      );
      await readWithOldCa();
      await distribute('certs/ca.crt');
      await site.type(step('quorate certs rotate-ca --finish'));
      await install(1, 2, 3);
      await distribute('certs/ca.crt');
      await follow(upgrade, 'Rolling restart');
      await site.type(`${step('quorate invite')} n1 ${first}; ${step('quorate certs member')} n1 ${first}`);
      expect(await site.type(`${step('quorate certs show')} n1.join && rm n1.join`)).toContain('n1');
      await site.type(`${step('quorate certs client')} billing\nquorate doctor`);
    }),
  );
  await expect(readWithOldCa()).rejects.toThrow(/certificate/);
});

test('add and remove a read replica and a remote learner', async () => {
  await site.boot([fourth]);
  const installAs = (name: string) =>
    `scp quorate.tar.gz ${name}.join ${fourth}:; ssh ${fourth} "$install ${name}.join"`;
  const checkAndRemove = async (name: string) => {
    expect((await members.only(fourth).config.get('prod/greeting', { timeoutMs: 60_000 }))?.text()).toBe('hello');
    const { members: all } = await members.only(first).cluster.members();
    expect(all.filter(({ learner }) => learner)).toMatchObject([{ name }]);
    await site.type(commandsOf(deploy, 'Remove a node').replace('n1', name));
    await site.on(
      fourth,
      "timeout 60 sh -c 'while systemctl is-active --quiet quorate; do sleep 0.5; done'; rm /etc/quorate/member.join",
    );
  };
  await underLoad(client, async () => {
    await site.type(commandsOf(deploy, 'Scale out with read replicas').replace('\n', () => `\n${installAs('r1')}\n`));
    await checkAndRemove('r1');
    await site.type(
      `${commandsOf(deploy, 'Learner at a remote site').replace('10.8.0.1', fourth)}\n${installAs('far')}`,
    );
    await checkAndRemove('far');
  });
});

test('choose among diverged members, and rebuild the first member', async () => {
  await underLoad(client, () =>
    perform(backups, 'Members have diverged', async (step) => {
      const fill = (start: string) =>
        step(start).replace('ADDRESS', `https://${first}:7101`).replace('FILE', 'n1.snapshot').replace('NAME', 'n2');
      await site.type(`${fill('quorate export')} > n1.jsonl; ${fill('quorate backup')}; ${fill('quorate cluster')}`);
      await follow(backups, 'Rebuild a member');
      const [replace = ''] = commandsOf(deploy, 'Replace a failed node').split('\nexport ');
      await site.type(replace.replaceAll('n4', 'n1').replaceAll(fourth, first));
      await members.settled(three);
      expect(await site.type(step('quorate status'))).toMatch(/^n1 +follower/m);
    }),
  );
});

/** Runs commands that end with `quorate up` in a new directory, and reads from that cluster as root. */
function readFromLocalCluster(commands: string, flags: string): Promise<string> {
  return site.type(`(cd $(mktemp -d) && cp -r ~/backup.snapshot ~/certs . && unset QUORATE_ENDPOINTS QUORATE_CACERT
    ${commands.replace(/ +#.*/g, '')} > up.log 2>&1 &
    trap "kill $!; wait" EXIT
    timeout 90 sh -c 'until grep -q ^ready up.log; do sleep 0.5; done' || cat up.log >&2
    quorate config get prod/state ${flags})`);
}

test('save a backup, and restore copies of it beside the running cluster', async () => {
  await client.config.put('prod/state', 'saved');
  await underLoad(client, async () => {
    expect(await follow(backups, 'Back up a cluster')).toContain('verified');
    const copy = await readFromLocalCluster(commandsOf(backups, 'Test a backup'), '--settings drill.yml');
    expect(copy).toMatch(/saved\n?$/);
  });
  await client.config.put('prod/state', 'lost');
});

/** Restores the cluster under systemd, and returns the step for a cluster.yml. */
async function restore(file: string): Promise<string> {
  let withSettings = '';
  await perform(backups, 'Restore from a backup', async (step) => {
    withSettings = step('quorate backup restore');
    const output = await site.type(
      `${step('for n in')}\n${step('quorate invite').replaceAll('backup.snapshot', file)}`,
    );
    expect(output).toContain('in prod: paused');
    await install(2, 3);
    await members.settled(three);
    await site.type(`${step('quorate config resume')} prod/paused; ${step('quorate config abort')} prod/paused`);
  });
  return withSettings;
}

const openRelease = () => site.type('quorate config release prod/paused 1 --again --manual');

test('save the data of the last surviving member, and restore it under systemd and with a cluster.yml', async () => {
  await openRelease();
  await client.config.put('prod/state', 'survived');
  expect((await members.only(first).config.get('prod/state'))?.text()).toBe('survived');
  await Promise.all(hosts(2, 3).map((host) => site.on(host, 'systemctl stop quorate')));
  await site.type(
    commandsOf(backups, 'Disaster recovery')
      .replace('FILE', 'backup.snapshot')
      .replace('ADDRESS', `https://${first}:7101`),
  );
  const withSettings = await restore('backup.snapshot');
  expect(await state()).toBe('survived');
  await underLoad(client, () =>
    perform(security, 'TLS settings', async (step) => {
      const certify = step('quorate certs member').replace('NAME ADDRESS…', 'n$n 10.0.0.$n');
      const commands = `echo '${step('cluster:')}' > cluster.yml; for n in 1 2 3; do ${certify}; done\n${withSettings}`;
      expect(await readFromLocalCluster(commands.replaceAll('10.0.0.', '127.0.0.'), '')).toMatch(/survived\n?$/);
    }),
  );
});

test('rescue a data directory, and restore the result', async () => {
  await openRelease();
  await client.config.put('prod/state', 'rescued');
  expect((await members.only(first).config.get('prod/state'))?.text()).toBe('rescued');
  await onAll('systemctl stop quorate');
  const [block = ''] = backups.blocks('sh', 'Rescue a damaged data directory');
  await site.on(
    first,
    `cd /home/admin\n${block.replaceAll('data/n1', '/var/lib/quorate/n1')}chown admin rescued.snapshot`,
  );
  await site.type(`scp ${first}:rescued.snapshot .`);
  await restore('rescued.snapshot');
  expect(await state()).toBe('rescued');
});

test('accept the loss of data on all members', async () => {
  // A restart moves the data so far out of the write-ahead logs.
  await onAll('systemctl restart quorate');
  await client.config.put('prod/state', 'lost');
  await onAll('systemctl stop quorate; truncate --size=0 /var/lib/quorate/n?/*.log');
  await onAll('systemctl start quorate || true');
  await onAll("timeout 90 sh -c 'until systemctl is-failed --quiet quorate; do sleep 0.5; done'");
  expect(await site.on(first, 'journalctl --identifier=quorate --output=cat')).toContain('quorate data accept-loss');
  await onAll(`sudo -u quorate ${commandsOf(backups, 'Accept data loss').replace('data/n1', '/var/lib/quorate/n?')}`);
  await onAll('systemctl start quorate');
  expect(await state()).toBe('rescued');
  await underLoad(client, () => members.settled(three));
});
