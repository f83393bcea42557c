/** Two instances of a recipe, their traffic, and the record of what they have loaded and which requests have failed. */
import type { ChildProcess } from 'node:child_process';
import { mkdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { onTestFinished } from 'vitest';
import { present } from '../../../src/base/assert.js';
import { ProcessTree } from '../../../src/base/system/process-tree.js';
import { useClient } from '../../../src/client/grpc/index.js';
import type { QuorateClient } from '../../../src/client/index.js';
import { freePort, until } from '../../../src/testing/index.js';
import type { Greeter } from '../../clients/greeter.js';
import { collect, hasEnded, launch, runOrThrow } from '../../compat/processes.js';
import type { TestCluster } from '../../support/cluster.js';
import { httpGet } from '../../support/http-get.js';
import { GreeterChannel, greetOnce } from './greeter-channel.js';
import { type Place, type Recipe, waitCommand } from './recipe.js';

export interface Surroundings {
  readonly admin: QuorateClient;
  readonly directory: string;
  /** How a program connects. */
  readonly env: Readonly<Record<string, string>>;
  /** Programs of the guides that call the instances. */
  readonly callers: readonly Greeter[];
}

interface Running {
  readonly child: ChildProcess;
  readonly tree: ProcessTree;
  readonly log: () => string;
}

export const waitMs = 120_000;
const pauseMs = 150;
const inPidNamespace = ['unshare', '--map-root-user', '--pid', '--fork', '--kill-child', '--mount-proc'];

function onlyChildOf({ pid }: ChildProcess): number {
  return Number.parseInt(readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8'), 10);
}

/** Leaves out the access log. */
function endOfLog(text: string): string {
  return text.replace(/^.*"GET \/.*\n/gm, '').slice(-1_500);
}

export class Deployment {
  readonly document: string;
  places: Place[] = [];
  /** The IDs of the instances that have served each value. */
  readonly loaded = new Map<string, Set<string>>();
  requests = { sent: 0, failures: [] as string[] };
  private readonly running = new Map<Place, Running>();
  private readonly starting = new Set<Place>();
  private readonly loops: Promise<void>[] = [];
  private isStopped = false;

  constructor(
    readonly around: Surroundings,
    readonly recipe: Recipe,
    readonly name: string,
  ) {
    this.document = `demo/${name}${recipe.suffix ?? '.json'}`;
  }

  async prepare(): Promise<void> {
    const { admin, callers } = this.around;
    await admin.config.put(this.document, this.contentOf('stable'));
    const checks = [{ kind: 'http', path: '/health', fall: 1 } as const];
    if (this.recipe.warmsUp) await admin.registry.putService('demo', this.name, { checks });
    const ports = [await freePort(), await freePort()];
    this.places = ports.map((port) => ({ service: `demo/${this.name}`, id: `127.0.0.1-${port}`, port }));
    await this.startMissing();
    for (const place of this.places) this.loops.push(this.repeat(() => this.observe(place)));
    if (this.recipe.isGrpc) this.loops.push(this.callOverGrpc());
    else for (const caller of callers) this.loops.push(this.repeat(() => this.call(caller)));
  }

  /** Starts the instances that are not running, as a supervisor would, and waits until they are usable. */
  async startMissing(): Promise<void> {
    const missing = this.places.filter((place) => {
      const child = this.running.get(place)?.child;
      return !child || hasEnded(child);
    });
    await Promise.all(missing.map((place) => this.start(place)));
  }

  async terminate(place: Place): Promise<void> {
    const { child, tree } = this.running.get(place) as Running;
    const { signal = 'SIGTERM', isForAll = false } = this.recipe.stop ?? {};
    if (isForAll) tree.signal(signal);
    else if (this.recipe.isProcess1) process.kill(onlyChildOf(child), signal);
    else child.kill(signal);
    await until(`${this.name} has stopped`, () => hasEnded(child), waitMs, 100);
  }

  async redeploy(place: Place, command: string): Promise<void> {
    const options = this.optionsOf(place);
    await runOrThrow(['timeout', `${waitMs / 1_000}`, 'sh', '-ec', `${command}\n${waitCommand(place)}`], options);
  }

  contentOf(message: string): string | { message: string } {
    return this.recipe.content?.(message) ?? { message };
  }

  get(place: Place, route: string): Promise<string> {
    if (this.recipe.isGrpc) return greetOnce(place.port, route);
    return httpGet(`http://127.0.0.1:${place.port}/${route}`);
  }

  /** Sends a request that must not fail. */
  async count(send: () => Promise<unknown>): Promise<void> {
    const { requests } = this;
    const sentAt = new Date().toISOString();
    requests.sent++;
    await send().catch((error) => requests.failures.push(`${sentAt} to ${new Date().toISOString()}: ${error}`));
  }

  get logs(): string {
    return [...this.running.values()].map(({ log }) => endOfLog(log())).join('\n');
  }

  async stop(): Promise<void> {
    if (this.isStopped) return;
    this.isStopped = true;
    await Promise.all([...this.running.values()].map(({ tree }) => tree.stop('SIGKILL', 0)));
    await Promise.all(this.loops);
  }

  private optionsOf(place: Place) {
    const cwd = path.join(this.around.directory, place.id);
    const own = { QUORATE_SERVICE: place.service, QUORATE_ADDRESS: '127.0.0.1', PORT: String(place.port) };
    return { cwd, env: { PATH: process.env.PATH ?? '', HOME: cwd, ...this.around.env, ...this.recipe.env, ...own } };
  }

  private async start(place: Place): Promise<void> {
    const { around, recipe } = this;
    const { cwd, env } = this.optionsOf(place);
    if (recipe.warmsUp) this.starting.add(place);
    mkdirSync(cwd, { recursive: true });
    const command = [...(recipe.isProcess1 ? inPidNamespace : []), 'sh', '-c', `exec 2>&1; ${recipe.start(place)}`];
    const child = launch(command, { cwd, env, detached: true });
    const tree = new ProcessTree(child.pid);
    this.running.set(place, { child, tree, log: collect(child.stdout) });
    const responds = (route: string) => async () => {
      if (hasEnded(child)) throw new Error(`${recipe.name} has exited`);
      return (await this.get(place, route).catch(() => undefined)) !== undefined;
    };
    if (recipe.warmsUp) await until('it is warm', responds('health'), waitMs, 50);
    else await runOrThrow(['sh', '-c', (recipe.wait ?? waitCommand)(place)], { env: around.env });
    await until('it responds', responds(''), waitMs, 100);
    this.starting.delete(place);
    tree.track();
  }

  /** Records the instance's value, and makes it do what a bad value stands for. */
  private async observe(place: Place): Promise<void> {
    // These requests bypass discovery, and a cold instance would count them as errors.
    if (this.starting.has(place)) return;
    const [value = ''] = (await this.get(place, '').catch(() => '')).split(' ');
    if (value) this.loaded.set(value, (this.loaded.get(value) ?? new Set<string>()).add(place.id));
    if (value === 'error' || value === 'crash') await this.get(place, `do/${value}`).catch(() => {});
  }

  /** Rejects if the caller has exited, which fails the drill even where failed requests are allowed. */
  private async call(caller: Greeter): Promise<void> {
    const response = caller.get(`demo/${this.name}`);
    await this.count(async () => {
      if (!(await response)) throw new Error(`the caller logged: ${endOfLog(caller.log())}`);
    });
    await response;
  }

  /** Several callers share one channel, so that calls are in flight when a server closes its connection. */
  private async callOverGrpc(): Promise<void> {
    useClient(this.around.admin);
    const channel = new GreeterChannel(`quorate:///demo/${this.name}`);
    await Promise.all([1, 2, 3, 4].map(() => this.repeat(() => this.count(() => channel.greet('')))));
    channel.close();
  }

  private async repeat(step: () => Promise<void>): Promise<void> {
    for (; !this.isStopped; await pause(pauseMs)) await step();
  }
}

/** Builds a recipe and runs it without callers until the test ends. `place` is its first instance. */
export async function deployForTest(cluster: TestCluster, recipe: Recipe, name: string) {
  await recipe.build?.();
  const env = { QUORATE_ENDPOINTS: cluster.endpoints.join() };
  const around = { admin: cluster.client(), directory: cluster.directory, env, callers: [] };
  const deployment = new Deployment(around, recipe, name);
  onTestFinished(() => deployment.stop());
  await deployment.prepare();
  return { deployment, place: present(deployment.places[0], 'an instance') };
}
