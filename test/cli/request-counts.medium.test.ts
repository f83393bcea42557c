/** Commands that read many documents need few round trips. */
import { expect, it } from 'vitest';
import { inBatches } from '../../src/base/collections/batches.js';
import { configService } from '../../src/wire/proto/gen/quorate.js';
import { configMember } from '../server/config/config-member.js';
import { recordCalls } from '../support/unary-calls.js';

const { quorate, client } = configMember();
const maxInFlight = 32;

async function publish(from: number, count: number, mark: string, layers?: string[]): Promise<void> {
  const { config } = client();
  const changes = Array.from({ length: count }, (_, n) => ({
    name: `prod/app/${from + n}.yaml`,
    put: `mark: ${mark}-${from + n}\n`,
    layers,
  }));
  for (const batch of inBatches(changes)) await config.publish(batch);
}

const diffsOf = (count: number, from: string, to: string) =>
  Array.from({ length: count }, (_, n) => `${n}.yaml ${from}-${n} ${to}-${n}`).sort();

/** Returns each document that the output names, with the lines that its diff removes and adds. */
const shownDiffs = (output: string) =>
  Array.from(output.matchAll(/prod\/app\/(\d+\.yaml).*\n(?:@@.*\n)?-mark: (.*)\n\+mark: (.*)/g), (match) =>
    match.slice(1).join(' '),
  ).sort();

it.each([
  ['one entry', 80],
  ['two entries', 40],
  ['many entries', 1],
])('changes --diff reads the documents of %s under one limit', async (_name, perEntry) => {
  await publish(0, 80, 'old');
  for (let from = 0; from < 80; from += perEntry) await publish(from, perEntry, 'new');
  const { peakOf } = recordCalls();
  expect(shownDiffs((await quorate('changes --diff')).output)).toEqual(diffsOf(80, 'old', 'new'));
  expect(peakOf(configService.history)).toBe(maxInFlight);
});

it('undo --diff reads both sides of several documents at once', async () => {
  await publish(0, 40, 'old');
  await publish(0, 40, 'new');
  const [change] = (await client().changes.list()).changes;
  const { peakOf } = recordCalls();
  const { output } = await quorate(`undo ${change?.id} --dry-run --diff`);
  expect(shownDiffs(output)).toEqual(diffsOf(40, 'new', 'old'));
  expect(peakOf(configService.history)).toBe(2 * maxInFlight);
});

it.each(['config list prod', 'config env prod', 'config pull copy prod'])('%s reads full pages', async (line) => {
  await publish(0, 150, 'old');
  const { of } = recordCalls();
  expect((await quorate(line)).code).toBe(0);
  expect(of(configService.list)).toHaveLength(1);
});

it.each(['config pull copy prod --overrides', 'describe copy'])('%s reads all own values at once', async (line) => {
  await client().config.put('prod/base.yaml', 'size: 1\n');
  await publish(0, 5, 'own', ['prod/base.yaml']);
  const { of } = recordCalls();
  expect(await quorate(line)).toMatchObject({ code: 0 });
  expect([of(configService.getSources).length, of(configService.getSource).length]).toEqual([1, 0]);
});
