/** Facts about the revision being committed that its records do not hold. */
import { asBuffer } from '../../../base/bytes.js';
import { MEMBER } from '../../../base/ids.js';
import type { ChangeContext } from '../../model/change-context.js';
import type { ChangeAuthor } from '../../model/change-entry.js';
import { callingUser } from '../config/attribution.js';
import type { Parts } from '../parts.js';
import { replaySince } from '../replay-levels.js';
import type { KeyChange } from '../types.js';

export function authorOfCommand(parts: Parts): ChangeAuthor {
  if (!parts.command) return { automatic: true };
  const { author, operatorName, comment, reason } = parts.command;
  const context = contextOf(parts);
  return {
    author: author || operatorName || context?.author || undefined,
    user: callingUser(parts),
    reason: comment || (reason ?? context?.comment) || undefined,
    commit: context?.commit,
  };
}

/** Like authorOfCommand, for the commands that members also send in their own name. */
export function authorOfCaller(parts: Parts): ChangeAuthor {
  return parts.principal === MEMBER ? { automatic: true } : authorOfCommand(parts);
}

export function contextOf({ command, level }: Parts): ChangeContext | undefined {
  return level >= replaySince.fullTimeline ? command?.context : undefined;
}

/** Returns the value that a change has replaced, or undefined if the key did not exist. */
export function textBefore({ keys }: Parts, { previous }: KeyChange): string | undefined {
  return previous && asBuffer(keys.read(previous).value).toString();
}
