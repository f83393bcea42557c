/** Eviction is replicated behavior, so the log is compared with a direct statement of its rules. */
import { expect, it } from 'vitest';
import { seededRandom } from '../../../../src/base/random.js';
import { FairLog } from '../../../../src/core/machine/changes/fair-log.js';
import { Journal } from '../../../../src/core/machine/kv/journal.js';

interface Item {
  id: number;
  revision: number;
  atMs: number;
  source: string;
  namespace: string;
  weight: number;
  tag?: string;
  text?: string;
}

const day = 86_400_000;
const isCapped = ({ source }: Item) => source.endsWith('0');
const weightOf = (items: readonly Item[]) => items.reduce((sum, { weight }) => sum + weight, 0);

function largest(items: readonly Item[], field: 'namespace' | 'source'): Item[] {
  const weights = new Map<string, number>();
  for (const item of items) weights.set(item[field], (weights.get(item[field]) ?? 0) + item.weight);
  const [name] = [...weights].reduce((a, b) => (b[1] > a[1] || (b[1] === a[1] && b[0] < a[0]) ? b : a));
  return items.filter((item) => item[field] === name);
}

function appendToModel(items: Item[], added: Item, capacity: number): void {
  const evict = (item: Item | undefined) => item && item !== added && items.splice(items.indexOf(item), 1);
  const own = () => items.filter((item) => item.namespace === added.namespace && item.source === added.source);
  const victim = () => {
    if (added.atMs - (items[0]?.atMs ?? 0) > 30 * day) return items[0];
    const namespace = largest(items, 'namespace');
    const source = largest(namespace, 'source');
    const chosen = source[0] !== added && weightOf(source) > capacity / 1_000 ? source[0] : namespace[0];
    return chosen === added ? items[0] : chosen;
  };
  items.push(added);
  if (isCapped(added)) while (weightOf(own()) > capacity / 100) if (!evict(own()[0])) break;
  while (weightOf(items) > capacity) if (!evict(victim())) break;
}

it.each([
  { namespaces: 2, sources: 200, bytesPerWeight: 1_000 },
  { namespaces: 3, sources: 4, bytesPerWeight: 5 },
  { namespaces: 500, sources: 2, bytesPerWeight: 0 },
])('follows the rules across restarts with %j', ({ namespaces, sources, bytesPerWeight }) => {
  const random = seededRandom(namespaces);
  const below = (limit: number) => Math.floor(random() * limit);
  const texts = ['plain\n\x01', 'größe — я', '设置字符集漢', '😀\ud800é', 'é'];
  const journal = new Journal();
  const model: Item[] = [];
  let capacity = 0;
  const open = () =>
    new FairLog<Item>(journal, 'log/', {
      capacity: () => capacity,
      bytesPerWeight,
      weightOf: ({ weight }) => weight,
      sourceOf: ({ source }) => source,
      isCapped,
      tagsOf: ({ tag }) => (tag ? [tag, tag] : []),
    });
  const stored = new Map<string, string>();
  let log = open();
  let atMs = 0;
  for (let id = 1; id <= 2_000; id++) {
    // Sources count as large above a thousandth of the capacity, which these weights straddle.
    capacity = id % 700 < 500 ? 3_000 : 1_000;
    atMs += below(300) === 0 ? 20 * day : below(10) - 2;
    const item: Item = {
      ...{ id, revision: id >> 2, atMs, source: `s${below(sources)}`, namespace: `n${below(namespaces)}` },
      weight: below(8) === 0 ? 1 + below(200) : 1 + below(3),
      ...(below(2) === 0 && { tag: `t${below(20)}`, text: texts[below(texts.length)]?.repeat(below(30)) ?? '' }),
    };
    log.append((assigned) => ({ ...item, id: assigned }));
    appendToModel(model, item, capacity);
    const some = model[below(model.length)] ?? item;
    log.replace(Object.assign(some, { text: `${id}` }));
    for (const write of journal.take().writes)
      if (write.kind === 'named' && write.json) stored.set(write.name, write.json);
      else if (write.kind === 'named') stored.delete(write.name);
    expect(stored.size).toBe(model.length);
    if (id % 50 > 0) continue;
    const json = model.map((each) => JSON.stringify(each));
    expect([...stored.values()]).toEqual(json);
    expect([...log.before()].reverse().map((each) => JSON.stringify(each))).toEqual(json);
    expect(log.tagged('t1')).toEqual(model.filter(({ tag }) => tag === 't1'));
    expect(log.sameRevision(some)).toEqual(model.filter(({ revision }) => revision === some.revision));
    expect([...log.allOf(some.namespace, some.source)].reverse()).toEqual(
      model.filter(({ namespace, source }) => namespace === some.namespace && source === some.source),
    );
    if (id % 450 > 0) continue;
    log = open();
    for (const [name, record] of [...stored].reverse()) log.load(name, record);
    log.finishLoad();
  }
});

it.each([
  ['while there is room', ['', 'a'], 40, false],
  ['if another namespace fills the log', ['a'], 500, false],
  ['if it fills the log itself', [''], 500, true],
  ['if every namespace has one item', undefined, 500, true],
])('reports whether a namespace may have lost recent items %s', (_, namespaces, count, expected) => {
  const log = new FairLog<Item>(new Journal(), 'log/', {
    ...{ capacity: () => 100, bytesPerWeight: 0, weightOf: () => 1 },
    ...{ sourceOf: () => '', isCapped: () => false },
  });
  const append = (namespace: string) =>
    log.append((id) => ({ id, revision: id, atMs: 0, source: '', namespace, weight: 1 }));
  const first = append('');
  for (let n = 0; n < count; n++) append(namespaces?.[n % namespaces.length] ?? `n${n}`);
  expect([log.isUnderPressure(''), log.get(first.id) === undefined]).toEqual([expected, expected]);
});

it('continues an iteration after the log was compacted', () => {
  const log = new FairLog<Item>(new Journal(), 'log/', {
    ...{ capacity: () => 100, bytesPerWeight: 0, weightOf: () => 1 },
    ...{ sourceOf: () => '', isCapped: () => false },
  });
  const append = (count: number) => {
    for (let n = 0; n < count; n++)
      log.append((id) => ({ id, revision: id, atMs: 0, source: '', namespace: '', weight: 1 }));
  };
  append(100);
  const items = log.before();
  expect(items.next().value).toMatchObject({ id: 100 });
  append(97);
  expect([...items].map(({ id }) => id)).toEqual([99, 98]);
});
