import { expect, test } from 'vitest';
import type { ClusterId } from '../../../src/base/ids.js';
import { decideMemberChange } from '../../../src/replica/membership/change-request.js';
import { initialRecords } from '../../../src/replica/membership/members.js';
import { id, logOf, TestNode, voters } from '../../core/raft/harness.js';

const described = (name: string) => ({ name, clientAddress: `${name}:1`, peerAddress: `${name}:2` });

test('a log that an earlier version began without the initial members takes no change before it has them', () => {
  const node = new TestNode({ membership: voters(1), log: logOf(1) });
  node.lead();
  expect(node.status).toMatchObject({ role: 'leader', commit: 2 });
  const add = () =>
    decideMemberChange(node.raft, 1 as ClusterId, {
      kind: 'add',
      ...described('n2'),
      promote: true,
      replaces: undefined,
    });
  expect(add().refused).toBe('inProgress');

  node.raft.changeMembership({ kind: 'bootstrap', records: initialRecords([{ id: id(1), ...described('n1') }]) });
  node.flush();
  expect(add().refused).toBeUndefined();
  expect(node.status.membership.records?.map(({ name }) => name)).toEqual(['n1', 'n2']);
});
