/** Random changes in both regions and random takeovers, compared with a model after each step. */
import { describe } from 'vitest';
import { seededRandom } from '../../../src/base/random.js';
import { chosenSeeds, noteSeed } from '../../support/seeds.js';
import { never, type Side, test, useRegions } from './fixture.js';

useRegions();

const steps = 30;
const seeds = chosenSeeds([1, 2]);
/** With a failback time of either 0 or an hour, the model needs no clock. */
const modes = ['prompt', 'sticky', 'always'] as const;
const statuses = ['UP', 'UP', 'UP', 'DOWN', 'DRAINING', 'STARTING', 'gone'] as const;
type Status = (typeof statuses)[number];

class Model {
  readonly local = new Map<string, Status>();
  readonly source = new Map<string, Status>();
  /** The originals whose copies must be UP. No other copy may exist. */
  listed: string[] = [];

  constructor(private readonly mode: (typeof modes)[number]) {}

  update(): void {
    const isHealthy = [...this.local.values()].includes('UP');
    const isListed = this.mode === 'always' || !isHealthy || (this.mode === 'sticky' && this.listed.length > 0);
    this.listed = isListed ? [...this.source.keys()].filter((id) => this.source.get(id) === 'UP').sort() : [];
  }
}

async function change(side: Side, known: Map<string, Status>, id: string, status: Status) {
  const exists = (known.get(id) ?? 'gone') !== 'gone';
  known.set(id, status);
  if (status === 'gone') return void (exists && (await side.registry.deregister(side.ref(id))));
  if (exists && status === 'DRAINING') return side.registry.drain(side.ref(id));
  await (exists ? side.set(id, status) : side.add(id, { status }));
  return undefined;
}

describe.concurrent.for(modes)('%s', (mode) => {
  test.for(seeds)('seed %i', async (seed, { sync, expect, onTestFailed }) => {
    noteSeed(seed, { onTestFailed });
    const { us, eu } = sync;
    const random = seededRandom(seed * modes.length + modes.indexOf(mode));
    const pick = <T>(items: readonly T[]) => items[Math.floor(random() * items.length)] as T;
    const model = new Model(mode);
    const history = await us.history();
    const options = {
      patterns: sync.patterns('pay'),
      always: mode === 'always',
      timing: { failbackMs: mode === 'sticky' ? never : 0 },
    };
    const replicas = [await sync.start(options)];
    const addStandby = async () => {
      replicas.push(await sync.start(options));
      const subscribers = () => eu.registry.listSubscribers(eu.namespace, 'pay');
      await expect.poll(subscribers, { interval: 10 }).toMatchObject({ total: 2 });
    };
    await addStandby();
    const log: string[] = [];

    for (let step = 0; step < steps; step++) {
      const before = model.listed;
      const seen = history.length;
      const isLocal = random() < 0.45;
      const [id, status] = [pick(isLocal ? ['u', 'v'] : ['a', 'b', 'c']), pick(statuses)];
      // The takeover races with the change.
      const stopped = random() < 0.25 ? replicas.shift()?.stop() : undefined;
      log.push(`${id} ${status}${stopped ? ' with a takeover' : ''}`);
      const drained = await (isLocal ? change(us, model.local, id, status) : change(eu, model.source, id, status));
      model.update();
      const message = log.join(', ');
      if (drained && !isLocal) expect((await us.listed()).join(), message).not.toContain(id);
      if (drained) expect(drained.missing, message).toEqual([]);
      await stopped;
      if (stopped) await addStandby();

      await expect.poll(() => us.listed(), { message, interval: 10 }).toEqual(model.listed.map((each) => `${each} UP`));
      const kept = before.filter((each) => model.listed.includes(each));
      const interruptions = history.slice(seen).filter((each) => kept.includes(each[0] ?? '') && !each.endsWith('UP'));
      expect(interruptions, message).toEqual([]);
      // Later steps must not see this step's events.
      await expect.poll(() => upIn(history), { message, interval: 10 }).toEqual(model.listed);
    }

    for (const [at, entry] of history.entries()) {
      if (!entry.endsWith('removed')) continue;
      const previous = history.slice(0, at).findLast((each) => each[0] === entry[0]);
      expect(previous, 'a copy is drained before it is removed').toBe(`${entry[0]} DRAINING`);
    }
    const local = (await us.registry.listInstances(us.namespace, 'pay')).filter(({ origin }) => !origin);
    expect(local.map(({ id, status }) => [id, status])).toEqual(
      [...model.local].filter(([, is]) => is !== 'gone').sort(),
    );
  });
});

/** Returns the copies that exist after these events. One that is not UP is shown with its status. */
function upIn(history: readonly string[]): string[] {
  const last = new Map(history.map((entry) => [entry[0], entry]));
  return [...last.values()].flatMap((entry) => (entry.endsWith('removed') ? [] : entry.replace(' UP', ''))).sort();
}

test.for(seeds)('an evacuation whose sync comes and goes (seed %i)', async (seed, { sync, expect, onTestFailed }) => {
  noteSeed(seed, { onTestFailed });
  const { us, eu } = sync;
  const random = seededRandom(seed);
  const pick = <T>(items: readonly T[]) => items[Math.floor(random() * items.length)] as T;
  const [local, source] = [new Map<string, Status>(), new Map<string, Status>()];
  await Promise.all([change(us, local, 'u', 'UP'), change(eu, source, 'a', 'UP')]);
  const start = () => sync.start({ patterns: sync.patterns('pay'), timing: { failbackMs: 0, leaseTtlMs: 2_000 } });
  let replica: Awaited<ReturnType<typeof start>> | undefined = await start();
  expect(await us.region.quorate(`region evacuate --name ${sync.name}`)).toMatchObject({ code: 0 });
  const upOf = (known: Map<string, Status>) => [...known.keys()].filter((id) => known.get(id) === 'UP').sort();
  const healthy = async () =>
    (await us.registry.listInstances(us.namespace, 'pay'))
      .flatMap(({ id, status, health }) => (status === 'UP' && health === 'PASSING' ? id.replace(/^.*\./, '') : []))
      .sort();
  const log: string[] = [];

  for (let step = 1; step <= 12; step++) {
    const isLocal = random() < 0.5;
    const [id, status] = [pick(isLocal ? ['u', 'v'] : ['a', 'b']), pick(['UP', 'UP', 'DOWN', 'gone'] as const)];
    if (step % 4 === 2) replica = replica ? void (await replica.stop()) : await start();
    log.push(`${id} ${status}${replica ? '' : ' without a sync'}`);
    await (isLocal ? change(us, local, id, status) : change(eu, source, id, status));
    // Callers leave this region for exactly as long as the other one is known to serve.
    const remote = replica ? upOf(source) : [];
    await expect.poll(healthy, { message: log.join(', ') }).toEqual(remote.length > 0 ? remote : upOf(local));
  }
});
