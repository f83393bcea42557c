import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { describe, expect, it } from 'vitest';
import { breaksIn, shapesOf } from './proto-files.js';

const before = `
  enum Color { RED = 0; BLUE = 1; }
  message Paint { string name = 1; oneof by { int64 weight = 2; } }
  service Shop { rpc Buy(Paint) returns (stream Paint); }`;

/** Returns the breaking changes from `released` to `after` in the given package. */
function breaks(packageName: string, after: string, released = before): string[] {
  const [was, is] = [released, after].map((text) => {
    const directory = mkdtempSync(path.join(tmpdir(), 'quorate-proto-'));
    writeFileSync(path.join(directory, 'a.proto'), `syntax = "proto3"; package ${packageName}; ${text}`);
    const shapes = shapesOf(directory, { Run: 'CommandRun' });
    rmSync(directory, { recursive: true });
    return shapes;
  });
  return [...(was ?? [])].flatMap(([name, shape]) =>
    breaksIn(name, shape, is?.get(name)).map((found) => `${name.split('.').at(-1)} ${found}`),
  );
}

describe('breaksIn', () => {
  it('allows new fields, methods and enum values', () => {
    const more = before
      .replace('RED = 0;', 'RED = 0; GREEN = 2;')
      .replace('name = 1;', 'name = 1; bytes more = 9;')
      .replace('Paint);', 'Paint); rpc Sell(Paint) returns (Paint);');
    expect(breaks('shop.v1', more)).toEqual([]);
  });

  it.each([
    ['a field with another type', 'string name = 1', 'bytes name = 1', 'Paint field name = 1 is a bytes, not a string'],
    ['a field with another number', 'name = 1', 'name = 3', 'Paint field name = 1 is gone'],
    ['a value that is gone', 'BLUE = 1;', '', 'Color BLUE is gone'],
    [
      'a method that streams no more',
      '(stream Paint)',
      '(Paint)',
      'Shop Buy is .shop.v1.Paint -> .shop.v1.Paint, not .shop.v1.Paint -> stream .shop.v1.Paint',
    ],
  ])('reports %s', (_, from, to, found) => {
    expect(breaks('shop.v1', before.replace(from, to))).toEqual([found]);
  });

  it('allows renames in the internal package', () => {
    const renamed = before.replace('string name', 'string title').replace('BLUE', 'AZURE');
    expect(breaks('shop.v1', renamed)).toEqual(['Color BLUE is gone', 'Paint field 1 is called title, not name']);
    expect(breaks('quorate.internal', renamed)).toEqual([]);
  });
});

describe('a renamed internal message', () => {
  const released = `
    message Run { uint64 member = 1; repeated bytes commands = 4; }
    message Batch { repeated Run runs = 2; }
    service Peer { rpc Exchange(stream Run) returns (Batch); }`;
  const renamed = released.replaceAll('Run', 'CommandRun');

  it('is compatible if it keeps its structure', () => {
    expect(breaks('quorate.internal', renamed, released)).toEqual([]);
    expect(breaks('quorate.v1', renamed, released)).toContain('Run is gone');
  });

  it.each([
    ['another field number', 'member = 1', 'member = 2', 'CommandRun field member = 1 is gone'],
    ['another field type', 'uint64', 'fixed64', 'CommandRun field member = 1 is a fixed64, not a uint64'],
    [
      'a field that is no longer repeated',
      'repeated bytes',
      'bytes',
      'CommandRun field commands = 4 is a bytes, not a repeated bytes',
    ],
    [
      'a field that became optional',
      'uint64',
      'optional uint64',
      'CommandRun field member is in oneof "_member", not ""',
    ],
    ['another method path', 'Exchange', 'Send', 'Peer Exchange is gone'],
    ['a name that is not listed', 'CommandRun', 'Commands', 'CommandRun is gone'],
  ])('is reported with %s', (_, from, to, found) => {
    expect(breaks('quorate.internal', renamed.replaceAll(from, to), released)).toContain(found);
  });
});
