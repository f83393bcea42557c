/** A slow consumer's events, against a model that applies every change. */
import { describe, expect, it, vi } from 'vitest';
import { present } from '../../../src/base/assert.js';
import { seededRandom } from '../../../src/base/random.js';
import {
  type Conflation,
  configConflation,
  EventQueue,
  registryConflation,
} from '../../../src/client/watch/event-queue.js';
import type { WatchSink, WatchSource } from '../../../src/client/watch/resumable-watch.js';
import { Watch } from '../../../src/client/watch/watch.js';
import { chosenSeeds, noteSeed, seedRange } from '../../support/seeds.js';
import { freezeTime } from '../../support/virtual-time.js';

const value = Buffer.alloc(100);
/** Has the fields that the queue reads from both a document and an instance. */
const item = (name: string, revision: number, deleted = false) => ({
  ...{ namespace: 'prod', key: name, value, comment: '', deleted },
  ...{ service: 'web', id: name, metadata: {}, revision },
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

  it('counts the comment of a document and the metadata of an instance', () => {
    const queue = filled(0);
    const text = 'x'.repeat(4_000);
    const large = { ...item('a', 1), comment: text, metadata: { text } };
    for (let revision = 1; revision <= 300; revision++) queue.push({ ...change(revision), ...fieldsOf(large) });
    expect(queue.isFull).toBe(true);
    vi.advanceTimersByTime(1_001);
    expect(queue.take()).toMatchObject({ revision: 300, conflated: true });
  });

  describe('with afterRevision', () => {
    /** Returns the revisions that a consumer gets if it takes the first event, and the others a minute later. */
    async function readLate(events: readonly Event[]) {
      freezeTime();
      const unsent = [...events];
      let sink: WatchSink<Event> | undefined;
      let isPaused = false;
      const send = () => {
        isPaused = false;
        while (!isPaused && unsent.length > 0) sink?.onEvent(present(unsent.shift(), 'an event is left'));
      };
      const source: WatchSource<Event> = {
        start: (started) => {
          sink = started;
        },
        pause: () => {
          isPaused = true;
        },
        ...{ resume: send, close() {}, acknowledge() {}, drifts: 0 },
      };
      const watch = new Watch(source, { afterRevision: 0 }, conflation as unknown as Conflation<Event>);
      const first = watch.next();
      send();
      const revisions = [(await first).value?.revision];
      while (revisions.at(-1) !== events.length) {
        vi.advanceTimersByTime(60_000);
        revisions.push((await watch.next()).value?.revision);
      }
      return revisions;
    }
    const upTo = (count: number) => Array.from({ length: count }, (_, index) => index + 1);

    it('delivers every change of the history, however slow the consumer', async () => {
      expect(await readLate(upTo(1_000).map((revision) => change(revision)))).toEqual(upTo(1_000));
    });

    it('conflates once the member has done so', async () => {
      const events = upTo(2_000).map((revision) => ({ ...change(revision), conflated: revision === 1_000 }));
      expect(await readLate(events)).toEqual([...upTo(999), 2_000]);
    });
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
