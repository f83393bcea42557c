/**
 * Sends the same HTTP requests to real Consul and to Quorate and compares the responses. Each setup runs its scripts in
 * `calls` and then random requests. Exits with 1 if responses differ, and with 2 if the comparison cannot run.
 * test/protocols/consul/judge/build.mjs builds Consul.
 *
 * Usage: npm run verify -- consul-compare [--setup one-host,two-hosts,acl] [--only AREA] [--short]
 * [--calls 2000] [--seed N] [--all] [--trace] [--url http://127.0.0.1:PORT | --against consul]
 */
import { readdir, readFile } from 'node:fs/promises';
import { parseArgs } from 'node:util';
import { ConsulAgent, missingConsul } from '../judge/agent.js';
import { startQuorate } from '../quorate.js';
import type { Server } from '../server.js';
import { expected } from './expected.js';
import { canIsolate, isIsolated, rerunIsolated } from './isolation.js';
import { randomRounds } from './random/rounds.js';
import { Comparer, type ResponseComparison } from './run.js';
import { parseScript } from './script.js';
import { type Defer, oneHost, twoHosts } from './setups.js';
import { longTexts } from './variables.js';

const { values } = parseArgs({
  options: {
    /** Comma-separated setups. Defaults to all that can run on this host. */
    setup: { type: 'string' },
    /** Comma-separated areas: script names in the setup's `calls` directory, or `random`. */
    only: { type: 'string' },
    /** Skips the slow calls. */
    short: { type: 'boolean', default: false },
    /** The number of random calls per setup. */
    calls: { type: 'string', default: '2000' },
    seed: { type: 'string', default: String(Math.floor(Math.random() * 1_000_000)) },
    /** Also reports intentional differences and differences in error wording. */
    all: { type: 'boolean', default: false },
    /** Prints every call. */
    trace: { type: 'boolean', default: false },
    /** The URL of a running single-host server to test. By default a cluster is started. */
    url: { type: 'string' },
    members: { type: 'string', default: '3' },
    /** `consul` compares against a second Consul on one host, which reveals nondeterministic responses. */
    against: { type: 'string', default: 'quorate' },
  },
});

const setups = [
  { name: 'one-host', hosts: 1, acl: false },
  { name: 'two-hosts', hosts: 2, acl: false },
  { name: 'acl', hosts: 2, acl: true },
] as const;
type SetupKind = (typeof setups)[number];

interface Run {
  readonly kind: SetupKind;
  readonly areas: readonly string[];
}

process.exitCode = await main();

async function main(): Promise<number> {
  const missing = missingConsul();
  if (missing !== undefined) return cannotRun(missing);
  const named = values.setup?.split(',');
  const wanted = setups.filter(({ name }) => named?.includes(name) ?? true);
  if (named && wanted.length < named.length)
    return cannotRun(`--setup takes ${setups.map(({ name }) => name).join(', ')}`);
  if (isIsolated) return compareAll(wanted);

  const startsQuorate = values.url === undefined && values.against !== 'consul';
  if (startsQuorate && canIsolate()) return rerunIsolated();
  const possible = wanted.filter(({ hosts }) => hosts === 1);
  if (possible.length < wanted.length) {
    const reason = startsQuorate
      ? 'network namespaces need Linux, root and iproute2'
      : '--url and --against use one host';
    const message = `NOT COMPARED FROM TWO HOSTS OR WITH ACLS: ${reason}`;
    if (named) return cannotRun(message);
    console.error(message);
  }
  return compareAll(possible);
}

function cannotRun(message: string): number {
  console.error(message);
  return 2;
}

async function compareAll(kinds: readonly SetupKind[]): Promise<number> {
  const plans = await Promise.all(kinds.map(async (kind) => ({ kind, areas: await areasOf(kind) })));
  const known = [...new Set(plans.flatMap(({ areas }) => areas))];
  const wanted = values.only?.split(',') ?? known;
  if (wanted.some((area) => !known.includes(area))) return cannotRun(`--only takes ${known.join(', ')}`);
  if (wanted.includes('random')) console.log(`seed ${values.seed}`);

  const runs = plans.map(({ kind, areas }) => ({ kind, areas: areas.filter((area) => wanted.includes(area)) }));
  const results: ResponseComparison[] = [];
  const lanes = lanesOf(runs).map(async (lane) => {
    for (const { kind, areas } of lane.filter(({ areas }) => areas.length > 0)) {
      const result = await compare(kind, areas);
      console.log(
        `${kind.name} (${areas.join(', ')}): ${result.calls} calls, ${result.differences.length} unexpected differences`,
      );
      results.push(result);
    }
  });
  // Every lane must stop its servers before a failure ends this process.
  await Promise.allSettled(lanes);
  await Promise.all(lanes);
  listExpected(results, kinds.length === setups.length && values.only === undefined);
  return results.some(({ differences }) => differences.length > 0) ? 1 : 0;
}

/**
 * Divides the runs into lanes, which proceed side by side, each run on servers of its own. The `agent` script waits up
 * to 90 s for Consul, so only `blocking` and `health` follow it, which need the node that it has changed. The setups with
 * two hosts take turns on this process's network.
 */
function lanesOf(runs: readonly Run[]): (readonly Run[])[] {
  if (values.url !== undefined || values.trace) return [runs];
  const firstLane = ['agent', 'blocking', 'health'];
  const onOneHost = (selects: (area: string) => boolean) =>
    runs.filter(({ kind }) => kind.hosts === 1).map(({ kind, areas }) => ({ kind, areas: areas.filter(selects) }));
  return [
    onOneHost((area) => firstLane.includes(area)),
    onOneHost((area) => !firstLane.includes(area)),
    runs.filter(({ kind }) => kind.hosts === 2),
  ];
}

async function areasOf({ name }: SetupKind): Promise<string[]> {
  const files = await readdir(new URL(`calls/${name}/`, import.meta.url));
  return [...files.map((file) => file.replace('.txt', '')).sort(), 'random'];
}

async function compare(kind: SetupKind, areas: readonly string[]): Promise<ResponseComparison> {
  const stops: (() => unknown)[] = [];
  const defer: Defer = (stop) => stops.unshift(stop);
  try {
    const { sides, variables } = await (kind.hosts === 1
      ? oneHost(startOther, defer)
      : twoHosts({ members: Number(values.members), acl: kind.acl }, defer));
    const comparer = await Comparer.of(sides, {
      variables: { ...longTexts, ...variables },
      print: (line) => console.log(line),
      all: values.all,
      trace: values.trace,
    });
    defer(() => comparer.close());
    for (const area of areas) await (area === 'random' ? runRandom(comparer, kind) : runScript(comparer, kind, area));
    return comparer.result;
  } finally {
    for (const stop of stops) await stop();
  }
}

async function startOther(): Promise<Server> {
  const { url, against, members } = values;
  if (url !== undefined)
    return { name: 'tested', url, output: '', settled: () => Promise.resolve(), stop: () => Promise.resolve() };
  return against === 'consul' ? ConsulAgent.start({ name: 'second consul' }) : startQuorate(Number(members));
}

async function runScript(comparer: Comparer, { name }: SetupKind, area: string): Promise<void> {
  const script = parseScript(await readFile(new URL(`calls/${name}/${area}.txt`, import.meta.url), 'utf8'));
  const calls = script.filter(({ slow }) => !(slow && values.short));
  await comparer.run(`${name}/${area}`, calls);
}

async function runRandom(comparer: Comparer, kind: SetupKind): Promise<void> {
  for (const round of randomRounds(Number(values.seed), Number(values.calls), kind)) {
    const replay = `--setup ${kind.name} --only random --seed ${round.seed} --calls ${round.calls.length}`;
    await comparer.runRound(`random (${replay})`, round);
  }
}

/** @param listsUnused after a full run, an entry that never applied may be obsolete */
function listExpected(results: readonly ResponseComparison[], listsUnused: boolean): void {
  const applied = results.flatMap(({ explained }) => explained);
  console.log('\nExpected differences, with the number of calls that showed each:');
  for (const entry of expected) {
    const count = applied.filter((one) => one === entry).length;
    if (count > 0 || listsUnused) console.log(`${String(count).padStart(6)}  ${entry.reason}`);
  }
}
