/**
 * Content type inheritance. The member that received a write fills in the type from its own state, which may be stale.
 */

import { fullName } from '../../model/config-keys.js';
import { message } from '../../model/messages/message.js';
import { type Publication, withKeptType, withKeptTypes } from '../../model/publication.js';
import type { Parts } from '../parts.js';
import { replaySince } from '../replay-levels.js';
import type { ErrorResult } from '../types.js';
import { staleError } from './staleness.js';

/**
 * Gives documents that keep their content type the type that they have now. Skipped if the publication was validated or
 * merged, because those steps depend on the type.
 */
export function withCurrentTypes<Command extends Publication>(parts: Parts, command: Command): Command {
  if (parts.level < replaySince.stickyContentType || command.preparedAt !== undefined) return command;
  return withKeptTypes(command, parts);
}

export function checkKeptTypes(parts: Parts, { changes }: Publication): ErrorResult | undefined {
  if (parts.level < replaySince.stickyContentType) return undefined;
  const outdated = changes.find((change) => withKeptType(change, parts) !== change);
  return outdated && staleError(message('contentTypeChanged', fullName(outdated)));
}
