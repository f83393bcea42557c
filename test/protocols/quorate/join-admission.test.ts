import { sign } from 'node:crypto';
import { describe, expect, test } from 'vitest';
import type { MemberId } from '../../../src/base/ids.js';
import { certifyMember, crossSign, makeAuthority } from '../../../src/cli/pki/authority.js';
import type { ChangeEntry } from '../../../src/core/model/change-entry.js';
import type { MemberRecord } from '../../../src/core/raft/types.js';
import { certificatesIn } from '../../../src/net/tls/credentials.js';
import { readJoinTicket, signJoinTicket } from '../../../src/net/tls/join-ticket.js';
import { admit } from '../../../src/protocols/quorate/join-admission.js';

const hour = 3_600_000;
const nowMs = Date.now();
const member = { name: 'n2', clientAddress: '10.0.0.2:7101', peerAddress: '10.0.0.2:7201' };
const claims = { cluster: 'shop', ...member, stayLearner: false, issuedAtMs: nowMs - hour };

describe('a join ticket', async () => {
  const [ca, next] = [await makeAuthority('shop'), await makeAuthority('shop')];
  const read = (text: string, trusted = ca, atMs = nowMs) =>
    readJoinTicket(text, certificatesIn(trusted.cert, 'CA'), atMs);

  test('is valid only under the CA that signed it, while that is valid', () => {
    const ticket = signJoinTicket(claims, ca);
    expect(read(ticket)).toEqual({ ...claims, label: expect.stringMatching(/^join-file:[0-9a-f]{8}$/) });
    expect(read(ticket, next)).toBeUndefined();
    expect(read(ticket, ca, nowMs + 4_000 * 24 * hour)).toBeUndefined();
  });

  test('is valid for members with either CA during a rotation', async () => {
    const ticket = signJoinTicket(claims, { ...next, cert: next.cert + (await crossSign(next, ca, 'shop')) });
    for (const trusted of [ca, next]) expect(read(ticket, trusted)).toMatchObject(claims);
  });

  test("cannot be edited, or signed with a member's key or an unrelated CA", async () => {
    const [, signature] = signJoinTicket(claims, ca).split('.');
    const [later = ''] = signJoinTicket({ ...claims, issuedAtMs: nowMs }, ca).split('.');
    expect(read(`${later}.${signature}`)).toBeUndefined();
    for (const { cert, key } of [await certifyMember(ca, 'shop', 'n2', []), next])
      expect(read(signJoinTicket(claims, { cert: ca.cert + cert, key }))).toBeUndefined();
    const notJson = `qj_x.${sign('sha256', Buffer.from('qj_x'), ca.key).toString('base64url')}`;
    for (const text of ['', 'qj_', 'qj_..', 'qj_a.b.c', notJson]) expect(read(text)).toBeUndefined();
  });
});

interface Situation {
  readonly ticket?: Partial<typeof claims>;
  /** Oldest first. */
  readonly changes?: readonly (readonly [action: 'added' | 'removed', hoursAgo: number, more?: object])[];
  readonly learner?: Partial<MemberRecord>;
  readonly isFull?: boolean;
}

function decide({ ticket, changes = [], learner, isFull = false }: Situation): string {
  const id = 2 as MemberId;
  const records = learner ? [{ id, ...member, promote: true, replaces: undefined, ...learner }] : [];
  const entries = changes.map(([action, hoursAgo, more], at): ChangeEntry => {
    const stamp = { id: at + 1, revision: 1, atMs: nowMs - hoursAgo * hour };
    return { ...stamp, namespace: '', kind: 'member', name: 'n2', action, ...more };
  });
  const cluster = {
    name: 'shop',
    membership: { voters: [], outgoing: [], learners: [id], records },
    changeLog: { memberChanges: () => entries.toReversed(), mayLackMemberChanges: () => isFull },
    nowMs,
  };
  try {
    return admit({ ...claims, label: 'join-file:1', ...ticket }, cluster).learner ? 'listed' : 'new';
  } catch (error) {
    return String(error);
  }
}

const replaces = 1 as MemberId;
const used = ['added', 3, { user: 'join-file:1' }] as const;

test.each<[string, Situation, RegExp]>([
  ['a new name', {}, /^new$/],
  ['another cluster', { ticket: { cluster: 'other' } }, /this cluster's CA/],
  ['the end of its day', { ticket: { issuedAtMs: nowMs - 24 * hour } }, /^new$/],
  ['a later time', { ticket: { issuedAtMs: nowMs - 24 * hour - 1 } }, /for a day.*quorate invite/],
  ['a later time, even as a replacement', { ticket: { issuedAtMs: 0 }, learner: { replaces } }, /for a day/],
  ['a workstation that is hours ahead', { ticket: { issuedAtMs: nowMs + 9 * hour } }, /^new$/],
  ['a workstation that is days ahead', { ticket: { issuedAtMs: nowMs + 25 * hour } }, /for a day/],
  ['an earlier removal', { changes: [['removed', 2]] }, /^new$/],
  ['the removal of another name', { changes: [['removed', 0, { name: 'n3' }]] }, /^new$/],
  ['a later removal', { changes: [['removed', 0]] }, /n2 was removed.*quorate invite/],
  ['a later removal and "cluster add"', { changes: [['removed', 0]], learner: {} }, /was removed/],
  ['a later removal and "cluster replace"', { changes: [['removed', 0]], learner: { replaces } }, /^listed$/],
  [
    'a later removal and a replacement elsewhere',
    { changes: [['removed', 0]], learner: { replaces, peerAddress: '10.0.0.3:7201' } },
    /was removed/,
  ],
  ['a removal after its use, by a slow clock', { changes: [used, ['removed', 2]] }, /was removed/],
  ['a restore after its use', { changes: [['removed', 4], used] }, /^new$/],
  ['a removal that may be later', { ticket: { issuedAtMs: nowMs + hour }, changes: [['removed', 0]] }, /was removed/],
  ['a timeline that may have lost a removal', { isFull: true }, /"quorate cluster add n2 --client 10.0.0.2:7101 /],
  ['that timeline and "cluster add"', { isFull: true, learner: {} }, /^listed$/],
])('a join file and %s', (_, situation, outcome) => {
  expect(decide(situation)).toMatch(outcome);
});
