/** Fetches and formats the list of what remains after something was taken away. */
import { errorMessage } from '../../base/thrown.js';
import { plainRemains } from '../../client/auth/remains.js';
import type { RemainingItem, Remains, RemainsSubject, RemovedAccess } from '../../client/index.js';
import { counted, escapeControls } from '../../terminal/output/table.js';
import type { Session } from '../../terminal/session.js';
import { endingOf } from './endings.js';

export interface Listed extends Remains {
  /** Why there is no list. */
  readonly failure?: string;
}

/**
 * Never rejects, because the command's own change matters more.
 * @param subjects undefined if they are unknown
 * @param ending in a preview, the access that the change itself will end
 */
export async function fetchRemains(
  { client }: Session,
  subjects: readonly RemainsSubject[] | undefined,
  ending: readonly RemovedAccess[] = [],
): Promise<Listed> {
  const unknown = plainRemains(null);
  if (!subjects) return { ...unknown, failure: 'it is unknown who has lost access' };
  if (subjects.length === 0) return { ...unknown, complete: true };
  try {
    const remains = client.auth.ownRemains ?? (await client.auth.remains(subjects));
    return { ...remains, items: remains.items.filter((item) => !ending.some((each) => ends(each, item))) };
  } catch (error) {
    return { ...unknown, failure: errorMessage(error) };
  }
}

/** A role keeps its wider grants, which are the manual ones. */
function ends(access: RemovedAccess, { kind, name, details, manual }: RemainingItem): boolean {
  if (access.kind !== kind || access.name !== name) return false;
  return kind === 'token' ? access.user === details[0] : !manual;
}

export function remainsJson({ failure: _failure, ...remains }: Listed): object {
  return { ...remains, items: remains.items.map((item) => ({ ...item, command: endingOf(item)?.command })) };
}

/** Returns no lines only if it is certain that nothing remains. */
export function remainsLines(listed: Listed, isPreview = false): string[] {
  const { items, more, hidden, unattributed, complete, failure } = listed;
  const total = items.length + more + hidden;
  const verb = isPreview ? 'would remain' : total === 1 ? 'remains' : 'remain';
  return [
    total > 0 && `warning: ${counted(total, 'item')} ${verb}:`,
    ...items.flatMap((item) => {
      const ending = endingOf(item);
      const label = ending?.run ? 'to end it' : 'to end it by hand';
      return [`  ${item.description}`, ending !== undefined && `    ${label}: ${ending.command}`];
    }),
    more > 0 && `  ${more} more; end the others, and repeat this command to list them`,
    hidden > 0 && `  ${counted(hidden, 'item')} that you may not read; ask an administrator`,
    unattributed > 0 &&
      `note: the creator of ${counted(unattributed, 'older token')} was not recorded; see "quorate token list" and "quorate audit"`,
    !complete &&
      `warning: cannot list ${failure ? `what remains: ${failure}` : 'all that remains: the search did not finish'}`,
  ].flatMap((line) => (line ? escapeControls(line) : []));
}
