import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { outcomeOf, unknownOutcomes } from './outcomes.js';
import { sampleHistory } from './validators/sample.js';
import { validateWrites } from './validators/writes.js';

it('excuses exactly the reasons that the manual lists', () => {
  const manual = readFileSync(new URL('../../docs/reference/client-behavior.md', import.meta.url), 'utf8');
  const row = /^\| Unknown \|(.*?)\|/m.exec(manual)?.[1] ?? '';
  expect(row.match(/[A-Z_]{3,}/g)).toEqual(unknownOutcomes);
});

it('finds a write that was applied although it failed with UNREACHABLE', () => {
  const history = sampleHistory();
  const calls = history.calls.map((call) =>
    call.reason === 'NO_QUORUM' ? { ...call, outcome: outcomeOf('UNREACHABLE'), reason: 'UNREACHABLE' } : call,
  );
  expect(validateWrites({ ...history, calls }).violations.join()).toMatch(/exists although the call was rejected/);
});
