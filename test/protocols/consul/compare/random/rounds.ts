/**
 * Generates random calls as script lines, so that a failing one can be copied into a script. The seed determines all
 * calls.
 */
import { seededRandom } from '../../../../../src/base/random.js';
import { Dice } from '../../../etcd/fuzz/dice.js';
import { type Caller, type Host, hosts } from '../deployment.js';
import { type Call, parseCall } from '../script.js';
import { AgentCalls } from './agent.js';
import { CatalogCalls } from './catalog.js';
import { KeyCalls } from './keys.js';
import { readServices } from './reads.js';

/** Calls per round. Each round starts from an empty store, which limits the consequences of one difference. */
const roundLength = 80;

export interface Round {
  /** The seed that replays this round as the first round of a run. */
  readonly seed: number;
  readonly calls: readonly Call[];
  /** Removes everything that the calls may have written. */
  readonly cleanup: readonly Call[];
}

export interface World {
  readonly hosts: 1 | 2;
  readonly acl: boolean;
}

export function* randomRounds(seed: number, calls: number, world: World): Generator<Round> {
  for (let made = 0, round = seed; made < calls; made += roundLength, round++) {
    const generator = new RandomCalls(new Dice(seededRandom(round)), world);
    const length = Math.min(roundLength, calls - made);
    const lines: string[] = [];
    while (lines.length < length) lines.push(...generator.next());
    yield { seed: round, calls: lines.slice(0, length).map(parseCall), cleanup: generator.cleanup().map(parseCall) };
  }
}

class RandomCalls {
  private readonly hosts: readonly Host[];
  private readonly keys: KeyCalls;
  private readonly catalog: CatalogCalls;
  private readonly agents: Readonly<Record<Host, AgentCalls>>;
  /** The weights of the three topics. They vary by round, so that some rounds go deep into one. */
  private readonly focus: { readonly keys: number; readonly agent: number; readonly catalog: number };

  constructor(
    private readonly dice: Dice,
    private readonly world: World,
  ) {
    this.hosts = hosts.slice(0, world.hosts);
    this.keys = new KeyCalls(dice);
    this.catalog = new CatalogCalls(dice);
    this.agents = { a: new AgentCalls(dice), b: new AgentCalls(dice) };
    this.focus = { keys: dice.pick([0.1, 1]), agent: dice.pick([0.5, 2]), catalog: dice.pick([0.2, 1]) };
  }

  /** One call, or several in a row from the same host and caller. */
  next(): string[] {
    const { dice, keys, catalog, focus } = this;
    const host = dice.pick(this.hosts);
    const agent = this.agents[host];
    const prefix = `${this.on(host)}${this.world.acl ? `as ${this.caller()}: ` : ''}`;
    const lines = dice.weighted<() => string | string[]>([
      [16 * focus.keys, () => keys.write()],
      [14 * focus.keys, () => keys.read()],
      [6 * focus.keys, () => keys.delete()],
      [8 * focus.keys, () => txn(() => ({ KV: keys.operation() }), dice)],
      [7, () => keys.lock()],
      [6, () => keys.session()],
      [7, () => keys.createSession(dice.chance(0.15) ? catalog.sessionChecks() : agent.sessionChecks())],
      [14 * focus.agent, () => agent.service()],
      [10 * focus.agent, () => agent.check()],
      [2 * focus.agent, () => agent.maintenance()],
      [12 * focus.catalog, () => catalog.write()],
      [8 * focus.catalog, () => txn(() => (dice.chance(0.15) ? { KV: keys.operation() } : catalog.operation()), dice)],
      [2 * focus.catalog, () => catalog.compareAndSet()],
      [30, () => readServices(dice, this.world.hosts === 1 ? ['$node'] : ['$nodeA', '$nodeB'])],
    ])();
    return [lines].flat().map((line) => prefix + line);
  }

  cleanup(): string[] {
    const ofAgents = this.hosts.flatMap((host) => this.agents[host].cleanup().map((line) => this.on(host) + line));
    return [...this.keys.cleanup(), ...ofAgents, ...this.catalog.cleanup()];
  }

  private on(host: Host): string {
    return this.world.hosts === 1 ? '' : `on ${host}: `;
  }

  private caller(): Caller {
    return this.dice.weighted<Caller>([
      [9, 'broad'],
      [8, 'narrow'],
      [2, 'anonymous'],
      [1, 'unknown'],
    ]);
  }
}

function txn(operation: () => object, dice: Dice): string {
  const body = JSON.stringify([operation(), ...dice.list(2, operation)]);
  // The index is a number, so that $index() must stand without quotes.
  return `PUT /v1/txn ${body.replaceAll(/"Index":"([^"]*)"/g, '"Index":$1')}`;
}
