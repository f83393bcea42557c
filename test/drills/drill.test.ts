import { expect, it } from 'vitest';
import { type Column, type Row, runDrill } from './drill.js';

const rows: Row[] = [
  { name: 'plain' },
  { name: 'limited', gaps: { event: 'a limit' } },
  { name: 'other', notApplicable: { event: 'a reason' } },
  { name: 'control', isControl: true },
];

const failing = (...names: string[]): Column<Row> => ({
  name: 'event',
  run: async (running) =>
    new Map(
      running.map((row) => [
        row,
        {
          summary: `of ${running.length}`,
          violation: names.includes(row.name) ? 'broken' : undefined,
        },
      ]),
    ),
});

it('passes if exactly the control and the known gaps fail', async () => {
  const { table, problems } = await runDrill(rows, [failing('limited', 'control')]);
  expect(problems).toEqual([]);
  expect(table.split('\n')).toEqual([
    '         event',
    'plain    ok of 3',
    'limited  gap of 3 [1]',
    'other    n/a [2]',
    'control  caught of 3',
    '',
    '[1] a limit',
    '[2] a reason',
  ]);
});

it('reports a failed cell, a closed gap and a control that passes', async () => {
  expect((await runDrill(rows, [failing('plain')])).problems).toEqual([
    'plain, event: broken',
    'limited, event: the known gap did not show (of 3)',
    'control, event: the control did not fail (of 3)',
  ]);
});

it('does not take an exception for an expected failure', async () => {
  const { problems } = await runDrill(rows, [{ name: 'event', run: () => Promise.reject(new Error('no')) }]);
  expect(problems).toEqual(['plain', 'limited', 'control'].map((name) => `${name}, event: Error: no`));
});

it('requires a control', () => expect(runDrill(rows.slice(0, 3), [failing()])).rejects.toThrow('needs a control'));
