import { expect } from 'vitest';
import { NO_RANK, type Step } from '../../../src/core/model/releases/release.js';
import { publish } from '../../core/machine/builders.js';
import { begin, changes } from '../../core/machine/release-builders.js';
import { FakeReplica } from '../../support/fake-replica.js';

/** Returns an upgraded replica with an open release in `prod`, which began at an earlier level and has no canary yet. */
export function withOldRelease(level: number, key: string, [stable, released]: [string, string], steps: Step[]) {
  const replica = new FakeReplica({ level });
  replica.apply(publish(changes({ [key]: stable })));
  const plan = { steps, limit: NO_RANK, pins: { added: [], removed: [] } };
  expect(replica.apply(begin({ [key]: released }, plan)).result).toMatchObject({ kind: 'configPublish' });
  replica.upgrade();
  return replica;
}
