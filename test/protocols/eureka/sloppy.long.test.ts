/**
 * Compares responses to sloppy requests with those recorded from a real Eureka. docs/compatibility/eureka.md explains
 * the differences.
 */
import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { currentVersion } from '../../../src/core/machine/kv/range-query.js';
import { instanceKey } from '../../../src/core/model/registry-keys.js';
import { readInstance } from '../../../src/server/registry/stored-instance.js';
import { startMember } from './member.js';
import { corpus } from './sloppy/corpus.js';
import { differences } from './sloppy/differences.js';
import { type Outcome, outcomeOf, recordingFile } from './sloppy/outcome.js';

const recorded = new Map<string, Outcome>(
  readFileSync(recordingFile, 'utf8')
    .trimEnd()
    .split('\n')
    .map((line) => JSON.parse(line)),
);

it('has a recording for each case, and lists only real differences', () => {
  expect([...recorded.keys()]).toEqual([...corpus.keys()]);
  for (const [name, ours] of differences) {
    expect(recorded.has(name), name).toBe(true);
    expect(ours, name).not.toEqual(recorded.get(name));
  }
});

it('responds as Eureka does, apart from the listed differences', async () => {
  const { rest, replica } = await startMember();
  for (const [at, [name, requests]] of [...corpus].entries()) {
    const before = replica.submitted.length;
    const outcome = await outcomeOf(rest, `APP${at}`, requests);
    expect.soft(outcome, name).toEqual(differences.get(name) ?? recorded.get(name));
    if (outcome.statuses[0] !== 204) expect.soft(replica.submitted.slice(before), name).toEqual([]);
  }
});

it.each([[[]], ['']])('reads %j as an empty map, which Eureka cannot parse', async (empty) => {
  const { rest } = await startMember();
  await rest.register('WEB', 'a', { metadata: empty, leaseInfo: empty });
  expect(await rest.instance('apps/WEB/a')).toMatchObject({ leaseInfo: { durationInSecs: 90 } });
});

it('renews an instance whose timestamps are in nanoseconds', async () => {
  const { rest } = await startMember();
  await rest.register('WEB', 'a', { lastDirtyTimestamp: '1700000000123456789' });
  expect(await rest.status('PUT apps/WEB/a?lastDirtyTimestamp=1700000000123456789')).toBe(200);
});

it('lists a program without a port as it registered, and with no port for other protocols', async () => {
  const { rest, replica } = await startMember();
  const port = { $: -1, '@enabled': 'true' };
  await rest.register('WORKER', 'a', { port });
  await rest.register('WORKER', 'b', { port, securePort: { $: 8443, '@enabled': 'true' } });
  expect(await rest.instance('apps/WORKER/a')).toMatchObject({ port });
  expect(await rest.status('PUT apps/WORKER/a')).toBe(200);
  const portOf = (id: string) => {
    const version = currentVersion(replica.machine, instanceKey('default', 'worker', id));
    return version && readInstance(version).port;
  };
  expect([portOf('a'), portOf('b')]).toEqual([0, 8443]);
});
