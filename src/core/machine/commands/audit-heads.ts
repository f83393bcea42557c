/**
 * The command that records the latest hash-chain position (head) of a member's audit log files in the replicated state.
 */
import { MEMBER, type MemberId } from '../../../base/ids.js';
import type { AuditHead } from '../../model/audit-head.js';
import { need } from '../../model/grant.js';
import { message } from '../../model/messages/message.js';
import { failure, levelTooLow } from '../failure.js';
import { scopes } from '../gate.js';
import { replaySince } from '../replay-levels.js';
import { asJson, type CommandType, hasNoEntry } from './command-type.js';

/** Stored in the log as JSON, so the field names are part of the log format. */
export interface AuditHeadsCommand {
  readonly kind: 'auditHeads';
  readonly member: MemberId;
  /** The audit log files whose head has advanced, with their new heads. */
  readonly heads: readonly AuditHead[];
  /** The member's oldest audit file. Rotation has deleted all earlier files. */
  readonly oldest: string;
  /**
   * Members whose audit log heads are to be deleted: removed members.
   */
  readonly gone: readonly MemberId[];
}

export const auditHeads: CommandType<'auditHeads', AuditHeadsCommand> = {
  ...asJson,
  missingPermission: () => need.admin,
  scope: scopes.noNamespace,
  timeline: { omits: ['housekeeping'] },
  undo: hasNoEntry,
  apply({ auth: { auditHeads: kept }, level, principal }, { member, heads, oldest, gone }) {
    if (level < replaySince.users) return levelTooLow('the audit needs all members to know it');
    if (principal !== MEMBER) return failure('PERMISSION_DENIED', message('auditHeadsDenied'));
    for (const head of heads) {
      const before = kept.get(nameOf(member, head))?.head;
      if (!before || advancesHead(head, before)) kept.set(nameOf(member, head), { member, head });
    }
    const old = kept.all((each) => (each.member === member ? each.head.file < oldest : gone.includes(each.member)));
    for (const each of old) kept.delete(nameOf(each.member, each.head));
    return { kind: 'ok' };
  },
  growth: () => 'none',
};

/**
 * Returns true if the audit file position `head` may replace `before`. It only moves forward, and is final once the
 * file is closed.
 */
export function advancesHead(head: AuditHead, before: AuditHead): boolean {
  return !before.closed && (head.bytes > before.bytes || (head.closed && head.hash === before.hash));
}

function nameOf(member: MemberId, { file }: AuditHead): string {
  return `${member}/${file}`;
}
