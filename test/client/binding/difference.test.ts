import { BlockList } from 'node:net';
import { expect, test } from 'vitest';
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
