/** The command by which a member has the cluster keep the heads of its audit files. */
import { MEMBER, type MemberId } from '../../../base/ids.js';
import { since } from '../../../base/levels.js';
import type { AuditHead } from '../../model/audit-head.js';
import { need } from '../../model/grant.js';
import { failure } from '../failure.js';
import { asJson, type CommandType } from './command-type.js';

/** The log has it as JSON: the names of the fields are part of the format. */
export interface AuditHeadsCommand {
  readonly kind: 'auditHeads';
  readonly member: MemberId;
  /** Those that have moved. */
  readonly heads: readonly AuditHead[];
  /** Rotation has removed its files before this one. */
  readonly oldest: string;
  /** Whose heads are forgotten: members that were removed, or those of the cluster that a snapshot came from. */
  readonly gone: readonly MemberId[];
}

export const auditHeads: CommandType<'auditHeads', AuditHeadsCommand> = {
  ...asJson,
  lacks: () => need.admin,
  apply({ auth: { auditHeads: kept }, level, principal }, { member, heads, oldest, gone }) {
    if (level < since.users) return failure('LEVEL_NOT_KNOWN', 'the audit needs all members to know it');
    if (principal !== MEMBER) return failure('PERMISSION_DENIED', 'only members tell the heads of their audit');
    for (const head of heads) {
      const before = kept.get(nameOf(member, head))?.head;
      if (!before || isAfter(head, before)) kept.set(nameOf(member, head), { member, head });
    }
    const old = kept.all((each) => (each.member === member ? each.head.file < oldest : gone.includes(each.member)));
    for (const each of old) kept.delete(nameOf(each.member, each.head));
    return { kind: 'changeAuth' };
  },
  growth: () => 'none',
};

/** A head only moves forward, and not at all once its file is closed. */
export function isAfter(head: AuditHead, before: AuditHead): boolean {
  return !before.closed && (head.bytes > before.bytes || (head.closed && head.hash === before.hash));
}

function nameOf(member: MemberId, { file }: AuditHead): string {
  return `${member}/${file}`;
}
