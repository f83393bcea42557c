/**
 * The state machine knows neither the members nor the time of a membership entry. The leader therefore describes the change
 * in the entry itself, so that the change log has it exactly if it commits.
 */
import type { MemberId } from '../../base/ids.js';
import type { MemberChange, MembershipNote } from '../../core/model/change-entry.js';
import type { Membership, MembershipCodec } from '../../core/raft/types.js';
import * as wire from '../../wire/proto/gen/internal.js';
import { membershipCodec, membershipRecord } from '../../wire/proto/membership.js';
import { reading } from '../../wire/proto/reader.js';

export function codecWithNotes(wallMs: () => number): MembershipCodec {
  return {
    decode: membershipCodec.decode,
    encode(membership, previous = membership, requester) {
      const by = requester === undefined ? ({ automatic: true } as const) : { user: requester || undefined };
      const changes = changesBetween(previous, membership).map((change) => ({ ...change, ...by }));
      if (changes.length === 0) return membershipCodec.encode(membership);
      const note: MembershipNote = { atMs: Math.round(wallMs()), changes };
      return wire.Membership.encode({ ...membershipRecord(membership), note: JSON.stringify(note) });
    },
  };
}

export function decodeNote(data: Uint8Array): MembershipNote | undefined {
  const { note } = wire.Membership.decode(data);
  return note === '' ? undefined : reading('membership note', () => JSON.parse(note) as MembershipNote);
}

/** The bootstrap is no change, and a joint configuration already counts as the final one. */
function changesBetween(before: Membership, after: Membership): MemberChange[] {
  if (!before.records) return [];
  const records = new Map([...before.records, ...(after.records ?? [])].map((record) => [record.id, record]));
  return [...records.values()].flatMap(({ id, name, peerAddress }) => {
    const action = actionOf(id, before, after);
    return action ? { kind: 'member', action, name: name || peerAddress } : [];
  });
}

/** A voter never becomes a learner again. */
function actionOf(id: MemberId, before: Membership, after: Membership): MemberChange['action'] | undefined {
  const roleIn = ({ voters, learners }: Membership) =>
    voters.includes(id) ? 'voter' : learners.includes(id) && 'learner';
  const recordIn = ({ records }: Membership) => JSON.stringify(records?.find((record) => record.id === id));
  const [from, to] = [roleIn(before), roleIn(after)];
  if (from !== to) return !from ? 'added' : to ? 'promoted' : 'removed';
  return to && recordIn(before) !== recordIn(after) ? 'changed' : undefined;
}
