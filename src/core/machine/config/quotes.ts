/**
 * A consumer's error text may quote a document. Canary analysis stores it with the release, from where it gets into the
 * errors about content that was rolled back, and into the proposals that those errors stop.
 */

import type { DocumentName } from '../../model/config-keys.js';
import { withoutQuote } from '../../model/messages/message.js';
import type { Parts } from '../parts.js';
import { replaySince } from '../replay-levels.js';

/** Erases the texts that may quote a version that is not in use, in the open revision. */
export function eraseQuotes({ releases, proposals, level }: Parts, name: DocumentName, version: number): void {
  if (level < replaySince.redactedQuotes) return;
  const { namespace, key } = name;
  // The consumers on the stable version are quoted too.
  const related = releases
    .idsOf(namespace, key)
    .flatMap((id) => releases.get(namespace, id) ?? [])
    .filter(({ versions }) => versions.some((each) => each.key === key && [each.version, each.base].includes(version)));
  if (related.length === 0) return;
  for (const release of related) releases.eraseQuotes(release);
  for (const { id } of proposals.openHeads()) {
    const proposal = proposals.get(id);
    if (proposal?.state !== 'OUTDATED') continue;
    const why = withoutQuote(proposal.why);
    if (why !== proposal.why && proposal.changes.some((each) => each.namespace === namespace && each.key === key))
      proposals.write({ ...proposal, why });
  }
}
