/** No quota pays for the timeline, so its documented bound must hold for any names. */
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { expect, it } from 'vitest';
import { limits } from '../../../../src/base/limits.js';
import { StateMachine } from '../../../../src/core/machine/state-machine.js';
import { WALL } from '../driver.js';
import { MemoryReader } from '../memory-reader.js';

setFlagsFromString('--expose-gc');
const collectGarbage: () => void = runInNewContext('gc');

function usedMebibytes(): number {
  // Array buffers are freed one collection later.
  collectGarbage();
  collectGarbage();
  const { heapUsed, arrayBuffers } = process.memoryUsage();
  return (heapUsed + arrayBuffers) / 2 ** 20;
}

const deployment = { kind: 'deployment', action: 'started', service: 'web', instance: 'a', version: '1.0' };
const published = { kind: 'document', action: 'published', version: 1 };
const longest = (n: number) => `${n}`.padEnd(limits.nameLength, 'x');

it.each<[string, (n: number) => object, (n: number) => string]>([
  ['a namespace for each entry', (n) => ({ ...deployment, namespace: `pr-${n}` }), (n) => `pr-${n}`],
  [
    'the longest names, and a group for each entry',
    (n) => ({ ...published, namespace: longest(n), key: `${longest(n).slice(12)}/я`, group: `group-${n}` }),
    longest,
  ],
])('takes at most 64 MiB with %s', (name, entryOf, nameOf) => {
  const before = usedMebibytes();
  const machine = new StateMachine({ reader: new MemoryReader(), cacheBytes: 0 });
  const load = (prefix: string, id: number, fields: object) => {
    const json = JSON.stringify({ id, revision: 1e7 + id, atMs: WALL + id, ...fields });
    if (json.length > 400 && prefix === 'entry') throw new Error(`an entry of ${json.length} characters counts twice`);
    machine.load({ kind: 'named', name: `change/${prefix}/${id}`, json });
  };
  for (let id = 1; id <= limits.changeLogEntries; id++) load('entry', id, entryOf(id));
  const counts = { usable: 0, failing: 0, instances: 0, fellFrom: 1, lastRevision: 1e7, worse: true };
  for (let id = 1; id <= limits.usablePoints; id++)
    load('usable', id, { namespace: nameOf(id), service: nameOf(id), ...counts });
  machine.finishLoad(undefined);
  const taken = usedMebibytes() - before;
  if (process.env.SHOW_BYTES) process.stdout.write(`${name}: ${taken.toFixed(1)} MiB\n`);
  expect(machine.changeLog.size).toBe(limits.changeLogEntries);
  expect(taken).toBeLessThan(64);
});
