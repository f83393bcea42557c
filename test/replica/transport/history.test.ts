import { describe, expect, it } from 'vitest';
import { newHistoryId } from '../../../src/base/history-id.js';
import {
  areSeparateClusters,
  type ClusterHistory,
  historyText,
  mayExchange,
  mayInstall,
  parseHistory,
} from '../../../src/replica/transport/history.js';
import { parseSummary, summaryMetadata } from '../../../src/replica/transport/summary.js';
import { Membership } from '../../../src/wire/proto/gen/internal.js';
import { membershipCodec } from '../../../src/wire/proto/membership.js';
import { A, B } from './fixture.js';

const id = (origin: 'original' | 'added', draw: number) => newHistoryId(origin, () => draw);
const history = (fields: Partial<ClusterHistory>): ClusterHistory => ({
  id: 0,
  lineage: 0,
  eraTerm: 1,
  pendingTerm: 0,
  ...fields,
});
const original = history({ id: id('original', 0.1) });
const upgraded = history({ id: id('added', 0.1), lineage: 5 });
const released = history({ lineage: 5 });
const withoutEra = history({});

describe('two committed histories', () => {
  it.each<[string, ClusterHistory, ClusterHistory, boolean]>([
    ['with one ID', original, { ...original, lineage: 5 }, false],
    ['with two IDs', original, history({ id: id('original', 0.2) }), true],
    ['with two IDs and one lineage', upgraded, { ...upgraded, id: id('added', 0.2) }, true],
    ['of a new cluster and of a release', original, released, true],
    ['of a new cluster and of a release without eras', original, withoutEra, true],
    ['of a member that has not seen the added ID', upgraded, released, false],
    ['of a member that has not seen the era', upgraded, withoutEra, false],
    ['with two lineages', upgraded, history({ lineage: 6 }), true],
    ['with a lineage that 0.5.0 drew after a loss', released, history({ lineage: 6, eraTerm: 1_000_003 }), false],
  ])('%s', (_title, a, b, separate) => {
    expect([areSeparateClusters(a, b), areSeparateClusters(b, a)]).toEqual([separate, separate]);
    expect([mayExchange(a, b), mayExchange(b, a)]).toEqual([!separate, !separate]);
  });
});

it('an uncommitted first entry does not bind, and competes only with one of another term', () => {
  const pending = (draw: number, pendingTerm: number) => history({ id: id('original', draw), pendingTerm });
  const peers = [
    undefined,
    original,
    pending(0.1, 1),
    pending(0.2, 2),
    pending(0.2, 1),
    history({ id: pending(0.2, 1).id }),
  ];
  expect(peers.map((peer) => mayExchange(pending(0.1, 1), peer))).toEqual([true, true, true, true, false, false]);
  expect(peers.filter((peer) => areSeparateClusters(pending(0.1, 1), peer))).toEqual([]);
});

it.each<[string, ClusterHistory | undefined, ClusterHistory, boolean]>([
  ['an empty member', undefined, withoutEra, true],
  ['the same ID', original, { ...original, lineage: 5 }, true],
  ['an ID that was added meanwhile', released, upgraded, true],
  ['an era that began meanwhile', withoutEra, released, true],
  ['no ID', upgraded, released, false],
  ["a new cluster's ID", withoutEra, original, false],
  ['another lineage', released, history({ lineage: 6 }), false],
  ['no lineage', released, withoutEra, false],
])('a snapshot for %s', (_title, own, snapshot, allowed) => {
  expect(mayInstall(own, snapshot)).toBe(allowed);
});

it('the largest ID survives the handshake, and malformed text is no history', () => {
  const largest = history({ id: id('original', 1 - Number.EPSILON), lineage: 2 ** 24 });
  expect(parseHistory(historyText(largest))).toEqual(largest);
  expect(['', '1,2,3', '1,2,3,x', '-1,2,3,4', undefined].map(parseHistory)).toEqual(Array(5).fill(undefined));
});

it('the ID survives a released version that removes a member', () => {
  const record = { name: 'a', clientAddress: '', peerAddress: '', promote: false, replaces: undefined };
  const membership = { voters: [A], outgoing: [], learners: [], records: [{ id: A, ...record }], removed: [] };
  const stored = Membership.decode(membershipCodec.encode({ ...membership, historyId: original.id }));
  const changed = Membership.encode({ ...stored, removed: [...stored.removed, B] });
  expect(membershipCodec.decode(changed)).toEqual({ ...membership, removed: [B], historyId: original.id });
});

it("a peer's summary cannot put other text into a message", () => {
  const summary = {
    name: 'n1',
    clientAddress: '[::1]:7101',
    members: ['n1'],
    revision: 3,
    hasQuorum: true,
    isRestored: false,
  };
  const sent = (text: string | undefined) => parseSummary({ get: () => (text === undefined ? [] : [text]) });
  const parsed = (fields: object) => sent(Object.values(summaryMetadata({ ...summary, ...fields }))[0]);
  expect(parsed({})).toEqual(summary);
  expect(parsed({ members: ['n1', 'n2\x1b[2J', 7] })).toEqual(summary);
  const added = parsed({ memberIds: [1, '2', 1.5], learners: ['n2', '$(id)'], restoreId: 'x' });
  expect(added).toEqual({ ...summary, memberIds: [1], learners: ['n2'] });
  const malformed = [{ name: 'n1"; rm x' }, { clientAddress: '$(id):1' }, { revision: '3' }, { members: null }];
  expect([...malformed.map(parsed), ...['%', 'null', '{', undefined].map(sent)]).toEqual(Array(8).fill(undefined));
});
