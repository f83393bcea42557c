/** A suspension adds a field to a release's record. A restart must not change where later fields are written. */

import { expect, it } from 'vitest';
import { present } from '../../../src/base/assert.js';
import { MEMBER } from '../../../src/base/ids.js';
import type { Command } from '../../../src/core/machine/commands/all.js';
import { replaySince } from '../../../src/core/machine/replay-levels.js';
import type { StateMachine } from '../../../src/core/machine/state-machine.js';
import { isSuspended } from '../../../src/core/model/releases/release.js';
import { publish } from './builders.js';
import { batchFor } from './driver.js';
import { begin, changes, decision, ReleaseDriver } from './release-builders.js';

const fix = publish(changes({ a: 'fixed' }));
const ways: Readonly<Record<string, (id: number) => Command>> = {
  'a put with replace': () => ({ ...fix, replace: true }),
  'an undo': (id) => ({ ...fix, aborts: [{ namespace: 'prod', id }] }),
};

/** Returns the release's last record on a member that kept running, and on one that restarted before the last level. */
function recordsAfter(abort: (id: number) => Command, level: number, raisedTo = level): string[] {
  const driver = new ReleaseDriver();
  driver.level = level;
  driver.run({
    kind: 'changeAuth',
    change: { action: 'enable', signingKey: 'k', admin: { user: 'root', passwordHash: 'h' } },
  });
  const principal = present(driver.machine.auth.users.get('root'), 'the user exists').id;
  const id = present(driver.requests([{ command: begin({ a: 'bad' }), requestId: '', principal }])[0], 'one').revision;
  const round = { namespace: 'prod', id, movedAt: id, round: 0, decision: decision({ kind: 'suspend' }) };
  driver.requests([{ command: { kind: 'releaseJudge', ...round }, requestId: '', principal: MEMBER }]);
  expect(isSuspended(driver.release(id))).toBe(true);

  const recordOn = (machine: StateMachine): string => {
    machine.apply({ ...batchFor(machine, []), level: raisedTo }, () => false);
    machine.apply(batchFor(machine, [{ command: abort(id), requestId: '', principal }]), () => false);
    const release = machine.releases.get('prod', id);
    expect(release).toMatchObject({ state: 'TAKEN_BACK', movedByUser: 'root' });
    return JSON.stringify(release);
  };
  return [driver.machine, driver.rebuilt()].map(recordOn);
}

for (const [way, abort] of Object.entries(ways)) {
  it(`writes the same record after a restart when ${way} aborts a suspended release`, () => {
    const [running, restarted] = recordsAfter(abort, replaySince.derivedFromStored);
    expect(running).toBe(restarted);
  });

  it(`does so for ${way} if the release was suspended before the feature level rose`, () => {
    const [running, restarted] = recordsAfter(abort, replaySince.derivedFromStored - 1, replaySince.derivedFromStored);
    expect(running).toBe(restarted);
  });

  it(`keeps the bytes of the released levels for ${way}`, () => {
    const [running, restarted] = recordsAfter(abort, replaySince.derivedFromStored - 1);
    expect(running).toMatch(/"movedByUser".*"undo"/);
    expect(restarted).toMatch(/"undo".*"movedByUser"/);
  });
}
