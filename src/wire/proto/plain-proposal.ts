/** A proposal as plain data, for the client and the HTTP API alike. */
import { present } from '../../base/assert.js';
import type { Document, Proposal as ProposalMessage } from './gen/quorate.js';
import { plainRollout, type RolloutOptions } from './plain-release.js';

/** The names of the enum's values, whose numbers count from 1. */
const proposalStates = ['WAITING', 'OUTDATED', 'TEMPORARY', 'PUBLISHED', 'EXPIRED', 'WITHDRAWN'] as const;

export interface PlainChange<Content> {
  readonly namespace: string;
  readonly key: string;
  readonly deleted: boolean;
  /** It builds on another of the documents. */
  readonly derived: boolean;
  /** The version that it was made for; 0: there was none. */
  readonly baseVersion: number;
  /** That it was published as; 0: none. */
  readonly version: number;
  /** As readers would get it. Only from `get`, and as long as it is kept. */
  readonly document?: Content | undefined;
}

export interface PlainProposal<Content> {
  readonly id: number;
  readonly namespace: string;
  /** TEMPORARY: published, and to be undone at `untilMs`; then it is EXPIRED. An OUTDATED one can be renewed. */
  readonly state: (typeof proposalStates)[number];
  readonly why: string;
  readonly changes: readonly PlainChange<Content>[];
  readonly author: string;
  readonly comment: string;
  readonly proposedAtMs: number;
  readonly atMs?: number | undefined;
  readonly untilMs?: number | undefined;
  /** The users who have made it or those that it replaces. */
  readonly authors: readonly string[];
  readonly approvers: readonly string[];
  readonly approvalsNeeded: number;
  /** Why it needs none. */
  readonly override?: string | undefined;
  readonly rollout?: Required<RolloutOptions> | undefined;
  /** That published it; with a rollout, the id of the release. */
  readonly revision?: number | undefined;
}

export function plainProposal<Content>(
  message: ProposalMessage | null,
  contentOf: (document: Document) => Content,
): PlainProposal<Content> {
  const proposal = present(message ?? undefined, 'an answer has its proposal');
  const { id, namespace, why, author, comment, proposedAtMs, authors, approvers, approvalsNeeded } = proposal;
  return {
    id,
    namespace,
    state: proposalStates[proposal.state - 1] ?? 'WAITING',
    why,
    changes: proposal.changes.map(({ namespace, key, deleted, derived, baseVersion, version, document }) => ({
      namespace,
      key,
      deleted,
      derived,
      baseVersion,
      version,
      document: document ? contentOf(document) : undefined,
    })),
    author,
    comment,
    proposedAtMs,
    atMs: proposal.atMs || undefined,
    untilMs: proposal.untilMs || undefined,
    authors,
    approvers,
    approvalsNeeded,
    override: proposal.override || undefined,
    rollout: proposal.rollout ? plainRollout(proposal.rollout) : undefined,
    revision: proposal.revision || undefined,
  };
}
