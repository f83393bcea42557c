/** A slow consumer's events, against a model that applies every change. */
import { describe, expect, it, vi } from 'vitest';
import { seededRandom } from '../../../src/base/random.js';
import {
  type Conflation,
  configConflation,
  EventQueue,
  registryConflation,
} from '../../../src/client/watch/event-queue.js';
import { chosenSeeds, noteSeed, seedRange } from '../../support/seeds.js';
import { freezeTime } from '../../support/virtual-time.js';

const value = Buffer.alloc(100);
/** Has the fields that the queue reads from both a document and an instance. */
const item = (name: string, revision: number, deleted = false) => ({
  ...{ namespace: 'prod', key: name, value, deleted },
  ...{ service: 'web', id: name, revision },
});
type Item = ReturnType<typeof item>;

interface Event {
  kind: string;
  revision: number;
  conflated?: boolean;
  items?: Item[];
  updated?: Item[];
  removed?: Item[];
}

function apply(state: Map<string, number>, { kind, items = [], updated = [], removed = [] }: Event): void {
  if (kind === 'snapshot') state.clear();
  for (const { id, revision, deleted } of [...items, ...updated, ...removed])
    if (deleted) state.delete(id);
    else state.set(id, revision);
}

describe.each([
  ['config', configConflation, (changed: Item) => ({ items: [changed] })],
  [
    'registry',
    registryConflation,
    (changed: Item) => ({ updated: changed.deleted ? [] : [changed], removed: changed.deleted ? [changed] : [] }),
  ],
])('the queue of a %s watch', (_name, conflation, fieldsOf) => {
  const change = (revision: number, name = 'a', deleted = false): Event => ({
    kind: 'changes',
    revision,
    conflated: false,
    ...fieldsOf(item(name, revision, deleted)),
  });

  function filled(count: number) {
    freezeTime();
    const queue = new EventQueue(conflation as unknown as Conflation<Event>);
    for (let revision = 1; revision <= count; revision++) queue.push(change(revision));
    return queue;
  }

  it.each([
    ['a short backlog, however old', 300, 60_000],
    ['a long backlog that is recent', 1_000, 1_000],
  ])('delivers each event of %s', (_what, count, ageMs) => {
    const queue = filled(count);
    vi.advanceTimersByTime(ageMs);
    for (let revision = 1; revision <= count; revision++) expect(queue.take()?.revision).toBe(revision);
  });

  it('lets a consumer that lags skip to the newest value', () => {
    const queue = filled(1_000);
    vi.advanceTimersByTime(1_001);
    expect([queue.take(), queue.take()]).toEqual([{ ...change(1_000), conflated: true }, undefined]);
  });

  it('is full after about a window of small events', () => {
    expect([filled(4_000).isFull, filled(7_000).isFull]).toEqual([false, true]);
  });

  it.each(chosenSeeds(seedRange(1, 3)))('shows only states that existed, in order (seed %i)', (seed) => {
    noteSeed(seed);
    const random = seededRandom(seed);
    const queue = filled(0);
    const [model, seen] = [new Map<string, number>(), new Map<string, number>()];
    const states: Map<string, number>[] = [];
    let [last, conflated] = [0, 0];
    const take = () => {
      const event = queue.take();
      if (!event) return false;
      apply(seen, event);
      expect([event.revision > last, seen]).toEqual([true, states[event.revision]]);
      last = event.revision;
      if (event.conflated) conflated++;
      return true;
    };
    for (let revision = 1; revision <= 3_000; revision++) {
      const draw = random();
      const name = `n${Math.floor(random() * 8)}`;
      let event = change(revision, name, random() < 0.3);
      if (draw < 0.002) event = { kind: 'snapshot', revision, items: [item(name, revision)] };
      else if (draw < 0.05) event = { kind: 'progress', revision };
      apply(model, event);
      states[revision] = new Map(model);
      queue.push(event);
      vi.advanceTimersByTime(5);
      if (random() < 0.02) take();
    }
    while (take());
    expect([last, conflated > 0]).toEqual([3_000, true]);
  });
});
