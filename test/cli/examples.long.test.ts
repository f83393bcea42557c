/**
 * Runs the first help example of every command against a real cluster, replacing only addresses, ports and paths.
 * test/docs parses the remaining examples.
 */

import { mkdirSync, writeFileSync } from 'node:fs';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { run } from '../../src/cli/program.js';
import { FakeApiServer } from '../programs/kubernetes/fake-api-server.js';
import { TestCluster } from '../support/cluster.js';
import { start } from '../support/command.js';
import { SigningKey } from '../support/issuer.js';
import { freePorts } from '../support/ports.js';
import { clientId, SsoProvider } from '../support/sso-provider.js';
import { until } from '../support/until.js';
import { WebhookReceiver } from '../support/webhook-receiver.js';
import { wordsOf } from '../support/words.js';
import { FakeTerminal } from './fake-terminal.js';
import { helpExamples } from './help-examples.js';
import { save } from './workplace.js';

const examples = await helpExamples();
const home = process.cwd();
const replaced = new Map<string, string>();
const key = new SigningKey();
let cluster: TestCluster;
let receiver: WebhookReceiver;
let up: ReturnType<typeof startCommand> | undefined;

function startCommand(words: readonly string[]) {
  const terminal = new FakeTerminal();
  Object.assign(terminal.environment, {
    PATH: process.env.PATH,
    EDITOR: 'cp server.js',
    BROWSER: 'true',
    HOME: cluster.directory,
  });
  terminal.ask = async (question) => (question.includes('[y/N]') ? 'y' : 'a long password');
  const ended = run(
    words.map((word) => replaced.get(word) ?? word),
    terminal,
  );
  return { terminal, ended };
}

async function runToCompletion(words: readonly string[]): Promise<string> {
  const { terminal, ended } = startCommand(words);
  expect(await ended, `${terminal.output}${terminal.errors.join('\n')}`).toBe(0);
  return terminal.output;
}

type Runner = (words: readonly string[]) => Promise<unknown>;

const untilCtrlC: Runner = async (words) => {
  const { terminal, ended } = startCommand(words);
  await until('it prints', () => terminal.output || terminal.errors[0]);
  terminal.press();
  expect([await ended, ...terminal.errors]).toEqual([0]);
};

const after =
  (...lines: string[]): Runner =>
  async (words) => {
    for (const line of lines) await runToCompletion(wordsOf(line));
    await runToCompletion(words);
  };

/** Retries a command that is rejected until a member has caught up. */
const whenReady: Runner = (words) =>
  until('it is taken', async () => (await startCommand(words).ended) === 0 || undefined);

const withProposal =
  (options = ''): Runner =>
  async (words) => {
    const { id } = JSON.parse(
      await runToCompletion(wordsOf(`config propose prod/motd hi --at +1h --json ${options}`.trim())),
    );
    replaced.set('41310', String(id));
    await runToCompletion(words);
  };

const inOrder = (...names: string[]) => Object.fromEntries(names.map((name) => [name, runToCompletion]));

const firstCommands: Record<string, Runner> = {
  async init(words) {
    mkdirSync('empty');
    process.chdir('empty');
    await runToCompletion(words).finally(() => process.chdir('..'));
  },
  async up(words) {
    up = startCommand(words);
    await until('it is ready', () => up?.terminal.output.match(/^console: http:\/\/127\.0\.0\.1:\d+\/$/m) ?? undefined);
  },
  ...inOrder('cluster wait', 'config put', 'config edit', 'config pull', 'describe', 'plan', 'apply'),
  'config rollback': after('config put prod/db/url 3'),
  async undo(words) {
    const { changes } = JSON.parse(await runToCompletion(wordsOf('changes --document prod/db/url --json')));
    replaced.set('4711', String(changes[0].id));
    await runToCompletion(words);
  },
  ...inOrder('config freeze', 'config unfreeze'),
  'config diff': after('config put prod/app.json {}'),
  ...inOrder('config release', 'config pause', 'config resume', 'config advance', 'config abort'),
  'config promote': after('config release prod/web/limits.json {}'),
  'config proposal': withProposal(),
  'config reject': withProposal(),
  'config withdraw': withProposal(),
  'config watch': untilCtrlC,
  ...inOrder('kv put', 'kv get'),
  'kv watch': untilCtrlC,
  'service register': untilCtrlC,
  'service instances': after('service register prod/compute 10.0.0.5:8080 --id i1 --ttl 1h --detach'),
  ...inOrder('service wait', 'service weight'),
  'service watch': untilCtrlC,
  export: async (words) => save('everything.jsonl', await runToCompletion(words)),
  ...inOrder('backup save', 'certs ca', 'role add', 'grant', 'user add'),
  'quota remove': after('quota set prefix /jobs/ --bytes 1MiB'),
  ...inOrder('issuer add', 'webhook add', 'secrets keygen', 'secrets use'),
  'secrets rotate': after('config put prod/db/password --secret x'),
  async 'user sasl-password'(words) {
    writeFileSync('sasl.password', 'another password', { mode: 0o600 });
    await runToCompletion(words);
  },
  'token create': after('user add ci --role web --no-password'),
  'backup restore': after('init --cluster new --members 1 --settings new/new.yml'),
};

const lastCommands: Record<string, Runner> = {
  // Runs after the import, which does not overwrite layered documents.
  'config layers': after('config put base/defaults.yaml {}', 'config put env/eu.yaml {}'),
  ...inOrder('issuer remove', 'webhook remove', 'config delete', 'service deregister'),
  // A check is tried on the instances, and nothing listens at their addresses.
  ...inOrder('service set'),
  'auth reset': (words) => runToCompletion(['auth', 'enable']).then(() => whenReady(words)),
  async 'config approve'(words) {
    await runToCompletion(wordsOf('user add author --role root --user root'));
    await withProposal('--user author')(words);
  },
  ...inOrder('user passwd', 'auth disable', 'token revoke', 'revoke', 'user revoke', 'user delete', 'role delete'),
  async login(words) {
    const provider = await SsoProvider.start();
    onTestFinished(() => provider.close());
    await runToCompletion(wordsOf(`issuer add sso ${provider.url} --client-id ${clientId} --map /web=root`));
    await runToCompletion(wordsOf(`context set sso --endpoints ${cluster.endpoints}`));
    await runToCompletion(wordsOf('context use sso'));
    const { terminal, ended } = startCommand(words);
    const url = await until('it prints a URL', () => /http:\S+/.exec(terminal.errors.join('\n'))?.[0]);
    await fetch(String(await provider.visit(url)));
    expect(await ended).toBe(0);
  },
  logout: (words) => runToCompletion(words).then(() => runToCompletion(wordsOf('context remove sso'))),
  'cluster replace': whenReady,
  'cluster add': after('cluster remove n4'),
  'cluster read-replica': whenReady,
  'cluster promote'(words) {
    cluster.boot('n4');
    return whenReady(words);
  },
  'cluster remove': whenReady,
  async agent(words) {
    const agent = start(cluster, ...words.map((word) => replaced.get(word) ?? word));
    await until('it is ready', () => agent.output.includes('is ready')).finally(() => agent.signal('SIGTERM'));
    expect((await agent.ended()).code).toBe(0);
  },
  async 'kubernetes sync'(words) {
    const api = new FakeApiServer();
    const sync = start(cluster, ...words, '--api-server', await api.start());
    await until('it is active', () => sync.output.includes('is active')).finally(() => sync.signal('SIGTERM'));
    expect((await sync.ended().finally(() => api.stop())).code).toBe(0);
  },
  async 'kubernetes cleanup'(words) {
    const api = new FakeApiServer();
    await runToCompletion([...words, '--api-server', await api.start()]).finally(() => api.stop());
  },
  'region sync': (words) => withSync(words, async () => {}),
  'region evacuate': (words) =>
    withSync(wordsOf('region sync --name eu --source-context eu --services moved/*'), () =>
      runToCompletion([...words, '--settings', cluster.settingsPath]),
    ),
  async 'data check'(words) {
    up?.terminal.press();
    expect(await up?.ended).toBe(0);
    await runToCompletion(words);
  },
  ...inOrder('context set', 'context use', 'context current', 'context list', 'context remove'),
  ...inOrder('data rescue', 'data accept-loss'),
  async member(words) {
    const member = start(cluster, ...words);
    await until('the member responds', () => cluster.pinned('n1').cluster.status()).finally(() =>
      member.signal('SIGTERM'),
    );
    expect((await member.ended()).code).toBe(0);
  },
};

async function withSync(words: readonly string[], use: () => Promise<unknown>): Promise<void> {
  const source = await TestCluster.start({ members: 1 });
  onTestFinished(() => source.stop());
  await runToCompletion(['context', 'set', 'eu', '--endpoints', source.endpoints.join()]);
  const { terminal, ended } = startCommand([...words, '--settings', cluster.settingsPath, '--log-level', 'error']);
  const status = () => runToCompletion(['region', 'status', '--settings', cluster.settingsPath]);
  await until('it is ready', async () => (await status()).includes('1/1'))
    .then(use)
    .finally(() => terminal.press());
  expect(await ended).toBe(0);
  await runToCompletion(wordsOf('context remove eu'));
}

/** Commands without special setup need no entry above. */
const others = [...examples.keys()].filter((name) => !(name in firstCommands || name in lastCommands));

beforeAll(async () => {
  cluster = await TestCluster.prepare();
  receiver = await WebhookReceiver.start();
  process.chdir(cluster.directory);
  save('server.js', '// Ends at once.');
  for (const file of ['web.schema.json', 'limits.json']) save(file, '{}');
  mkdirSync('new');
  save('keys.json', JSON.stringify({ keys: [key.jwk] }));
  const [port, http, dns] = await freePorts(3);
  const { client, peer } = await cluster.prepareJoiner('n4');
  replaced
    .set('127.0.0.1:7104', client)
    .set('127.0.0.1:7204', peer)
    .set('10.0.0.5:8080', `127.0.0.1:${port}`)
    .set('127.0.0.1:8500', `127.0.0.1:${http}`)
    .set('127.0.0.1:8600', `127.0.0.1:${dns}`)
    .set('https://ci.example.com/hooks/quorate', receiver.url())
    .set('5000', `${port}`)
    .set('--in-cluster', '--jwks-file=keys.json')
    .set('./migrate', 'true')
    .set('new.yml', 'new/new.yml');
});

afterAll(async () => {
  up?.terminal.press();
  await up?.ended;
  process.chdir(home);
  await cluster.stop();
  await receiver.close();
});

it.each(Object.entries({ ...firstCommands, ...inOrder(...others), ...lastCommands }))(
  'quorate %s',
  async (name, runner) => {
    const example = examples.get(name)?.find((words) => `${words.join(' ')} `.startsWith(`${name} `));
    expect(example, 'its help ends with an example').toBeDefined();
    await runner(example ?? []);
  },
);
