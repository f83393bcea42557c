/**
 * Protects documents in use from deletion. Only members know their consumers, so the member that submits a deletion
 * asks them, and the state machine rejects one that was not prepared under the current policy.
 */
import { QuorateError } from '../../base/errors.js';
import { type DocumentName, fullName } from '../../core/model/config-keys.js';
import type { Proposal } from '../../core/model/proposal.js';
import type { Replica } from '../../replica/types.js';
import { PeerQuerier } from '../peer-query/peer-querier.js';
import { mayHaveClients } from '../peer-query/unresponsive-members.js';
import type { MachineHost } from '../releases/in-turns.js';
import { listedStates } from './polling/latest-polls.js';

interface Host extends MachineHost {
  readonly replica: Pick<Replica, 'members' | 'peerQueries'>;
}

interface Changes {
  readonly changes: readonly (DocumentName & { readonly content: unknown })[];
  readonly terms?: { readonly override: string };
}

/** @throws QuorateError DOCUMENT_IN_USE */
export async function checkDeletions(host: Host, { changes, terms }: Changes): Promise<void> {
  if (terms?.override) return;
  for (const change of changes) if (change.content === 'delete') await checkUnused(host, change);
}

/**
 * Repeats the check before a proposal is published, because consumers may have started since it was made.
 * @throws QuorateError DOCUMENT_IN_USE
 */
export async function checkProposedDeletions(host: Host, { state, changes, terms }: Proposal): Promise<void> {
  if (state !== 'WAITING' || terms.override) return;
  for (const change of changes) if (change.deleted) await checkUnused(host, change);
}

async function checkUnused({ machine, replica }: Host, { namespace, key }: DocumentName): Promise<void> {
  const name = { namespace, key };
  if (machine.rules.protectedSince(name) === 0 || machine.documents.currentVersion(namespace, key) === 0) return;
  const query = { documents: [name], revision: 0 };
  const { responses, unreachable: unresponsive } = await new PeerQuerier(replica, 'uptake').queryEach(() => query);
  const parts = [...responses.values()];
  const isUsed =
    parts.some(({ total }) => total > 0) || listedStates(parts.flatMap(({ pollers }) => pollers ?? [])).length > 0;
  const unreachable = mayHaveClients(replica, unresponsive);
  if (!isUsed && unreachable.length === 0) return;
  const advice = isUsed
    ? `stop the programs that "quorate config consumers ${fullName(name)}" lists`
    : `${unreachable.join(', ')} did not report its consumers; try again`;
  const message = `the release policy forbids deleting ${fullName(name)} while it is in use: ${advice}; in an emergency, use "config delete --override"`;
  throw new QuorateError('DOCUMENT_IN_USE', message, name);
}
