import { expect, it } from 'vitest';
import { limits } from '../../../src/base/limits.js';
import type { ProposalMoveCommand } from '../../../src/core/machine/commands/proposal-move.js';
import type { ProposeCommand } from '../../../src/core/machine/commands/propose.js';
import { replaySince } from '../../../src/core/machine/replay-levels.js';
import { publish } from './builders.js';
import { changes, ReleaseDriver } from './release-builders.js';

const propose: ProposeCommand = {
  ...publish(changes({ a: 'x' })),
  kind: 'propose',
  terms: { atMs: 5, untilMs: 0, approvals: 0, override: '' },
  replaces: 0,
};

function withdraw(id: number): ProposalMoveCommand {
  return { kind: 'proposalMove', move: 'withdraw', id, names: [], author: '', reason: '' };
}

it('rejects proposals below the required feature level', () => {
  const driver = Object.assign(new ReleaseDriver(), { level: replaySince.proposals - 1 });
  expect(driver.rejected(propose).reason).toBe('LEVEL_NOT_KNOWN');
  expect(driver.rejected({ kind: 'putNamespace', namespace: 'prod', change: { approvals: 1 } }).reason).toBe(
    'LEVEL_NOT_KNOWN',
  );
});

it('limits open and closed proposals, and restores them after a restart', () => {
  const driver = new ReleaseDriver();
  const ids = Array.from({ length: limits.openProposals }, () => driver.outcome(propose).revision);
  expect(driver.rejected(propose).reason).toBe('TOO_MANY_PROPOSALS');
  for (const id of ids) driver.run(withdraw(id));
  const { revision } = driver.outcome({ ...propose, replaces: driver.outcome(propose).revision });
  const { proposals } = driver.rebuilt();
  expect(proposals.heads()).toEqual(driver.machine.proposals.heads());
  expect(proposals.heads()).toHaveLength(limits.endedProposals + 1);
  expect(proposals.dueAt(5).map(({ id }) => id)).toEqual([revision]);
});
