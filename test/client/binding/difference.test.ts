import { BlockList } from 'node:net';
import { expect, onTestFinished, test, vi } from 'vitest';
import { differences } from '../../../src/client/binding/difference.js';

class Private {
  readonly #text: string;
  constructor(text: string) {
    this.#text = text;
  }
  toString(): string {
    return this.#text;
  }
}

function blockList(address: string): BlockList {
  const list = new BlockList();
  list.addAddress(address);
  return list;
}

const makers: Record<string, (text: string) => unknown> = {
  'a BlockList': blockList,
  'a URL': (text) => new URL(`http://${text}`),
  URLSearchParams: (text) => new URLSearchParams({ text }),
  Headers: (text) => new Headers({ text }),
  'a private field': (text) => new Private(text),
  'a promise': (text) => Promise.resolve(text),
  'a symbol property': (text) => ({ [Symbol.for('text')]: text }),
  'a non-enumerable property': (text) => Object.defineProperty({}, 'text', { value: text }),
  'a proxy': (text) => new Proxy({}, { get: () => text }),
  'an array of them': (text) => [{ list: blockList(text) }],
  'a map of them': (text) => new Map([['list', blockList(text)]]),
  'a set of them': (text) => new Set([new Private(text)]),
};

const paths = (...args: Parameters<typeof differences>) => differences(...args).map(({ path }) => path.join('.'));

test.each(Object.entries(makers))('a value with hidden state differs when its input does: %s', (_, make) => {
  const of = (hidden: string, port: number) => ({ input: { hidden, port }, value: { hidden: make(hidden), port } });
  expect(paths(of('10.0.0.1', 1), of('10.0.0.2', 1), true)).toEqual(['hidden']);
  expect(paths(of('10.0.0.1', 1), of('10.0.0.2', 2), true)).toEqual(['hidden', 'port']);
  expect(paths(of('10.0.0.1', 1), of('10.0.0.1', 2), true)).toEqual(['port']);
  expect(paths(of('10.0.0.1', 1), of('10.0.0.1', 1), false)).toEqual([]);
});

test('a value with hidden state may come from another part of the input, or from the parser', () => {
  const derived = (extra: string) => ({ input: { list: [], extra }, value: { list: blockList(extra) } });
  expect(paths(derived('10.0.0.1'), derived('10.0.0.2'), true)).toEqual(['list']);
  const parsed = (port: number) => {
    const value = { list: blockList(`10.0.0.${port}`), port };
    return { input: value, value };
  };
  expect(paths(parsed(1), parsed(2), true)).toEqual(['list', 'port']);
});

test('equal values whose state is visible do not differ, whatever their input', () => {
  const of = (input: string) => {
    const cycle: unknown[] = [];
    cycle.push(cycle);
    return { input, value: [new Date(1), /a/, Buffer.from('a'), new Map([[1, new Set([1n])]]), { a: null }, cycle] };
  };
  expect(paths(of('a'), of('b'), true)).toEqual([]);
});

test.each<[string, (url: URL) => unknown]>([
  ['alone', (url) => url],
  ['in an array', (url) => [{ url, since: new Date(1) }]],
  ['in a map', (url) => new Map([['url', url]])],
  ['its parameters', (url) => url.searchParams],
])('a URL is compared by its text, wherever its input is: %s', (_, wrap) => {
  const of = (query: string, port: number) => ({
    input: { query, port },
    value: { made: wrap(new URL(`http://a/?${query}`)), port },
  });
  expect(paths(of('a', 1), of('a', 2), true)).toEqual(['port']);
  expect(paths(of('a', 1), of('a', 1), true)).toEqual([]);
  expect(paths(of('a', 1), of('b', 2), true)).toEqual(['made', 'port']);
});

test.each<[string, (text: string) => unknown]>([
  ['a property of an array', (text) => Object.defineProperty([1], 'text', { value: text })],
  ['a property of a long array', (text) => Object.defineProperty(new Array(100).fill(1), 'text', { value: text })],
  ['a symbol in an element', (text) => [Object.defineProperty({}, Symbol.for('text'), { value: text })]],
  ['a property of a URL', (text) => [Object.assign(new URL('http://a'), { text })]],
])('state beside the visible data is noticed: %s', (_, make) => {
  const of = (text: string) => ({ input: { list: text }, value: { list: make(text) } });
  expect(paths(of('a'), of('b'), true)).toEqual(['list']);
});

test('comparing a long array does not list its indexes, which is slow', () => {
  const of = () => ({ input: {}, value: { list: Array.from({ length: 1_000 }, (_, index) => index) } });
  const spies = [vi.spyOn(Reflect, 'ownKeys'), vi.spyOn(Object, 'keys'), vi.spyOn(Object, 'getOwnPropertyNames')];
  onTestFinished(() => void vi.restoreAllMocks());
  const found = paths(of(), of(), true);
  const listed = spies.flatMap(({ mock }) => mock.calls.filter(([value]) => Object(value).length === 1_000));
  expect([found, listed.length]).toEqual([[], 0]);
});
