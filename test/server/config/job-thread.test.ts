import { expect, test } from 'vitest';
import { processMemory } from '../../../src/base/memory/process-memory.js';
import { JobThread } from '../../../src/server/config/job-thread.js';

test('a job fails with OVERLOADED when memory runs out, and the next one gets a new thread', async () => {
  const thread = new JobThread(64);
  const others = new Set(processMemory.exhaustionListeners);
  const exhaust = (): void => {
    for (const listener of processMemory.exhaustionListeners) if (!others.has(listener)) listener();
  };
  const input = {
    name: 'a',
    key: 'a.json',
    contentType: '',
    value: Buffer.from('{}'),
    confidential: false,
    version: 1,
  };
  const run = () => thread.run({ kind: 'origins', input, timeoutMs: 60_000 });
  const aborted = run();
  exhaust();
  await expect(aborted).rejects.toMatchObject({ reason: 'OVERLOADED' });
  expect(await run()).toHaveProperty('output');
  exhaust();
  expect(processMemory.exhaustionListeners).toEqual(others);
});
