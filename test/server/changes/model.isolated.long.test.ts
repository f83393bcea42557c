/** Concurrent changes in several protocols, with freezes, undos and leader changes. */
import { expect, it } from 'vitest';
import { seededRandom } from '../../../src/base/random.js';
import { reasonOf } from '../../../src/client/errors.js';
import { chosenSeeds, isReplay, noteSeed, seedRange } from '../../support/seeds.js';
import { secondResponder, undoAll, undoableTypes, violationsOf } from './model/checks.js';
import { undeclaredIn } from './model/declared.js';
import { operationsOf, pickFrom, themes } from './model/operations.js';
import { stateOf } from './model/state.js';
import { falseTextsIn } from './model/texts.js';
import { startWorld, type World, web } from './model/world.js';

const seeds = chosenSeeds(seedRange(0, themes.length - 1));
const requests = 150;
const concurrency = 4;
const seen = {
  started: new Set<string>(),
  effective: new Set<string>(),
  restored: new Set<string>(),
  warned: new Set<string>(),
};

async function run(seed: number): Promise<void> {
  const random = seededRandom(seed);
  const world = await startWorld();
  const { log, replica } = world;
  const theme = themes[seed % themes.length] ?? 'documents';
  const crashes: unknown[] = [];
  const unwarned: string[] = [];
  const commitOne = () => log.commitFor(pickFrom(random, log.proposed).intent);
  const relations = () => {
    const { changeLog } = replica.machine;
    return [...changeLog.before()].map((each) => [each, changeLog.groupOf(each).length, changeLog.undoneBy(each)?.id]);
  };
  for (let n = 1; n <= requests; n++) {
    const from = pickFrom(random, [
      theme,
      theme,
      theme,
      theme,
      pickFrom(random, themes),
      'undos',
      'undos',
      'freezes',
    ] as const);
    const followsUndo = log.commits.findLast(({ entries }) => entries.length > 0)?.intent.isUndo;
    const operation =
      random() < (followsUndo ? 0.3 : 0.03)
        ? secondResponder(world, unwarned, seen.warned)
        : pickFrom(random, operationsOf(from, world, random, n));
    seen.started.add(operation.name);
    await log.start(operation, async () => {
      try {
        await operation.run();
      } catch (error) {
        if ((reasonOf(error) ?? 'BUG') === 'BUG') crashes.push(error);
      }
    });
    while (log.proposed.length > random() * concurrency) await commitOne();
    if (random() < 0.3) replica.advance(1_000);
    if (random() < 0.04) {
      const before = relations();
      log.changeLeader();
      expect(relations()).toEqual(before);
    }
  }
  while (log.proposed.length > 0) await commitOne();

  const found = log.commits.flatMap((commit) => [...violationsOf(commit), ...undeclaredIn(commit)]);
  for (const { intent, writes } of log.commits)
    if (writes.some(({ kind }) => kind !== 'origin' && kind !== 'request')) seen.effective.add(intent.name);
  const { changes } = await world.root.changes.list({ limit: 1_000 });
  found.push(...falseTextsIn(log.commits, new Map(changes.map((each) => [each.id, each]))));
  const { violations, restored } = await undoAll(world);
  for (const type of restored) seen.restored.add(type);
  expect([...crashes, ...replica.caught, ...found, ...unwarned, ...violations]).toEqual([]);
}

it.each(seeds)('keeps the promises of the timeline, undo and freezes with seed %i', (seed) => {
  noteSeed(seed);
  return run(seed);
});

it.skipIf(isReplay)(
  'has seen every operation take effect, and every undoable subject restored and guarded',
  async () => {
    const ineffective = () => [...seen.started].filter((name) => !seen.effective.has(name));
    const unguarded = () => undoableTypes.filter((type) => !seen.warned.has(type));
    // Any change to the product can make a few seeds miss a rare operation.
    for (let more = 0; more < 3 * themes.length && ineffective().length + unguarded().length > 0; more++) {
      const seed = (seeds.at(-1) ?? 0) + 1 + more;
      await run(seed).catch((error: unknown) => {
        noteSeed(seed);
        throw error;
      });
    }
    expect(ineffective()).toEqual([]);
    expect(unguarded()).toEqual([]);
    expect([...seen.restored]).toEqual(expect.arrayContaining(undoableTypes));
  },
);

type Request = (world: World) => Promise<unknown>;

const w1 = { ...web, id: 'w1' };
const undoLast: Request = async ({ root }) => root.changes.undo((await root.changes.list()).changes[0]?.id ?? 0);
const weight =
  (to: number): Request =>
  ({ root }) =>
    root.registry.setWeight(w1, to);
const status =
  (to: 'DOWN' | 'DRAINING', options = {}): Request =>
  ({ root }) =>
    root.registry.setStatus(w1, to, options);
const schema =
  (title: string): Request =>
  ({ root }) =>
    root.config.schemas.put('default/a', JSON.stringify({ title }));
const policy =
  (bakeMs: number): Request =>
  ({ root }) =>
    root.config.policies.put('default/a', { bakeMs });
const giveUp =
  (role: string): Request =>
  ({ operator }) =>
    operator.auth.revokeRole('operator', role);
const threshold =
  (protectThreshold: string): Request =>
  async ({ nacos }) =>
    (await nacos('PUT', 'v1/ns/service', { serviceName: 'web', protectThreshold })).text;
const freeze: Request = ({ root }) => root.config.policies.freeze('default', { reason: 'sale', until: '+1h' });
const ann = { operator: 'ann' };

// A seed changes its meaning with the generator, so the races also have fixed scenarios.
it.each<[string, string, first: Request | undefined, slow: Request, overtaking: Request]>([
  ['undoing a weight', 'UNDO_CONFLICT', weight(2), undoLast, weight(3)],
  ['undoing a status override', 'UNDO_CONFLICT', status('DRAINING', ann), undoLast, status('DOWN', ann)],
  ['undoing an override under a direct status', 'UNDO_CONFLICT', status('DRAINING', ann), undoLast, status('DOWN')],
  ['undoing a schema', 'UNDO_CONFLICT', schema('a'), undoLast, schema('b')],
  ['undoing a policy', 'UNDO_CONFLICT', policy(60_000), undoLast, policy(120_000)],
  ['giving up a role', 'ADMIN_NEEDED', undefined, giveUp('day'), giveUp('night')],
  ['a Nacos threshold', 'is frozen', undefined, threshold('0.5'), freeze],
])('rejects %s with "%s" if it is overtaken after its check', async (name, error, first, slow, overtaking) => {
  const world = await startWorld();
  const { log, replica } = world;
  await first?.(world);
  const intent = { name };
  let outcome: unknown;
  await log.start(intent, async () => {
    outcome = await slow(world).catch(reasonOf);
  });
  await overtaking(world);
  const state = stateOf(replica.machine);
  while (log.proposed.length > 0) await log.commitFor(intent);
  expect(stateOf(replica.machine)).toEqual(state);
  expect(outcome).toContain(error);
});
