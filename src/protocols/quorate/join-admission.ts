/** Decides whether a join file's ticket admits its member. Removals are read from the timeline. */
import { QuorateError } from '../../base/errors.js';
import { limits } from '../../base/limits.js';
import type { ChangeLogView } from '../../core/machine/changes/change-log.js';
import type { ChangeEntry } from '../../core/model/change-entry.js';
import type { MemberRecord, Membership } from '../../core/raft/types.js';
import type { JoinTicket } from '../../net/tls/join-ticket.js';

/** The membership and the timeline must be those of the same applied index. */
export interface AdmittingCluster {
  readonly name: string;
  readonly membership: Membership;
  readonly changeLog: Pick<ChangeLogView, 'memberChanges' | 'mayLackMemberChanges'>;
  readonly nowMs: number;
}

/** A workstation's clock may be this far ahead of the members' before the age of its files counts as unknown. */
const clockToleranceMs = 60_000;

export interface Admission {
  readonly ticket: JoinTicket;
  /** The learner that the cluster already lists for the ticket. */
  readonly learner: MemberRecord | undefined;
}

/**
 * @param ticket undefined if its signature is not valid
 * @throws QuorateError PERMISSION_DENIED
 */
export function admit(ticket: JoinTicket | undefined, cluster: AdmittingCluster): Admission {
  const { membership, changeLog, nowMs } = cluster;
  if (ticket?.cluster !== cluster.name) throw denial("the join file was not created with this cluster's CA");
  const { name, clientAddress, peerAddress, issuedAtMs } = ticket;
  if (Math.abs(nowMs - issuedAtMs) > limits.joinFileMs)
    throw denial(
      `a join file admits its member for a day, but that of ${name} was created at ${timeOf(issuedAtMs)}, and it is ${timeOf(nowMs)}`,
    );
  const learner = membership.records?.find(
    (record) =>
      membership.learners.includes(record.id) &&
      record.name === name &&
      record.clientAddress === clientAddress &&
      record.peerAddress === peerAddress,
  );
  if (learner?.replaces !== undefined) return { ticket, learner };
  const sinceMs = issuedAtMs > nowMs + clockToleranceMs ? nowMs - limits.joinFileMs : issuedAtMs;
  const removal = removalAfter(ticket, sinceMs, changeLog.memberChanges());
  if (removal) throw denial(`${name} was removed at ${timeOf(removal.atMs)}, and its join file admits it no longer`);
  if (!learner && changeLog.mayLackMemberChanges(sinceMs))
    throw new QuorateError(
      'PERMISSION_DENIED',
      `the timeline is full, and may have lost a removal of ${name}: run "quorate cluster add ${name} --client ${clientAddress} --peer ${peerAddress}${ticket.stayLearner ? ' --stay-learner' : ''}", and start ${name} again`,
    );
  return { ticket, learner };
}

/**
 * Finds a removal that is later than the ticket by the clocks, or that follows the ticket's own use, whatever they say.
 * @param changes newest first
 */
function removalAfter({ name, label }: JoinTicket, sinceMs: number, changes: readonly ChangeEntry[]) {
  const own = changes.filter((entry) => entry.kind === 'member' && entry.name.toLowerCase() === name.toLowerCase());
  const firstUse = own.findLast(({ user }) => user === label)?.id ?? Number.POSITIVE_INFINITY;
  return own.find(({ action, atMs, id }) => action === 'removed' && (atMs >= sinceMs || id > firstUse));
}

function denial(why: string): QuorateError {
  return new QuorateError('PERMISSION_DENIED', `${why}: create a new one with "quorate invite"`);
}

function timeOf(ms: number): string {
  return new Date(ms).toISOString();
}
