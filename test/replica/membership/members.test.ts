import { expect, it } from 'vitest';
import type { MemberId } from '../../../src/base/ids.js';
import { Members } from '../../../src/replica/membership/members.js';

const ids = (...numbers: number[]) => numbers as MemberId[];
const info = (id: MemberId) => ({ id, name: `n${id}`, clientAddress: `n${id}:1`, peerAddress: `n${id}:2` });
const membership = (...voters: MemberId[]) => ({
  voters,
  outgoing: [],
  learners: [],
  records: voters.map((id) => ({ ...info(id), promote: false, replaces: undefined })),
});

it('a joining member keeps its initial peers until a membership includes it', () => {
  const [one, two, three, four] = ids(1, 2, 3, 4) as [MemberId, MemberId, MemberId, MemberId];
  const members = new Members(four, undefined, [two, three, four].map(info), false);
  const peers = () => members.peers?.map(({ id }) => id).sort();
  expect(peers()).toBeUndefined();
  members.setEffective(membership(one, two));
  expect(peers()).toEqual([one, two, three]);
  members.setEffective(membership(two, four));
  members.applied = membership(two, four);
  expect(peers()).toEqual([two]);
});

it('the members hash depends on the set of members but not on their order', () => {
  const [one, two, three] = ids(1, 2, 3) as [MemberId, MemberId, MemberId];
  const members = new Members(one, undefined, [one, two].map(info), true);
  const { hash } = members;
  members.setEffective(membership(two, one));
  expect(members.hash).toBe(hash);
  members.setEffective(membership(one, two, three));
  expect(members.hash).not.toBe(hash);
  members.setEffective(membership(one, three));
  expect(new Members(three, undefined, [one, three].map(info), true).hash).toBe(members.hash);
});

it('takes addresses from the settings first, then from the log, but uses join information until the log includes this member', () => {
  const [one, two, three] = ids(1, 2, 3) as [MemberId, MemberId, MemberId];
  const moved = (...voters: MemberId[]) => {
    const { records, ...rest } = membership(...voters);
    return { ...rest, records: records.map((record) => ({ ...record, peerAddress: `n${record.id}:9` })) };
  };
  const founder = new Members(one, undefined, [one, two].map(info), true);
  founder.setEffective(moved(one, two, three));
  expect(founder.peers?.map(({ address }) => address)).toEqual(['n2:2', 'n3:9']);
  expect(founder.list.map(({ peerAddress }) => peerAddress)).toEqual(['n1:2', 'n2:2', 'n3:9']);
  const newcomer = new Members(three, undefined, [one, two, three].map(info), false);
  newcomer.setEffective(moved(one, two));
  expect(newcomer.peers?.map(({ address }) => address)).toEqual(['n1:2', 'n2:2']);
  newcomer.setEffective(moved(one, two, three));
  expect(newcomer.peers?.map(({ address }) => address)).toEqual(['n1:9', 'n2:9']);
});

it('the members hash changes when a member first starts, so that clients discover it, but not when its peer address changes', () => {
  const [one, two] = ids(1, 2) as [MemberId, MemberId];
  const members = new Members(one, undefined, [], true);
  const { records, ...rest } = membership(one, two);
  const [first, second] = records;
  if (!first || !second) return expect.unreachable();
  members.setEffective({ ...rest, records: [first, { ...second, name: '', clientAddress: '' }] });
  const { hash } = members;
  expect(members.peers).toEqual([{ id: two, name: 'n2:2', address: 'n2:2' }]);
  members.setEffective({ ...rest, records });
  expect(members.hash).not.toBe(hash);
  const started = members.hash;
  members.setEffective({ ...rest, records: [first, { ...second, peerAddress: 'n2:9' }] });
  expect(members.hash).toBe(started);
});
