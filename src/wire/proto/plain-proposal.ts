/** Converts a proposal to the plain object that the client and the HTTP API use. */
import { present } from '../../base/assert.js';
import type { Document, Proposal as ProposalMessage } from './gen/quorate.js';
import { plainRollout, type Rollout, releaseStates } from './plain-release.js';

/** The names of the protobuf enum's proposal states, in order, starting at value 1. */
const proposalStates = ['WAITING', 'OUTDATED', 'TEMPORARY', 'PUBLISHED', 'EXPIRED', 'WITHDRAWN'] as const;

export interface PlainChange<Content> {
  readonly namespace: string;
  readonly key: string;
  readonly deleted: boolean;
  /** True if the document is layered on another document in the proposal. */
  readonly derived: boolean;
  /** The version that the change is based on. 0 if the document did not exist. */
  readonly baseVersion: number;
  /** The version that the change was published as. 0 if it was not published. */
  readonly version: number;
  /** The document as readers would get it. Returned only by `get`, and only while the content is retained. */
  readonly document?: Content | undefined;
}

export interface PlainProposal<Content> {
  readonly id: number;
  readonly namespace: string;
  /**
   * A TEMPORARY proposal is published, and becomes EXPIRED when it is reverted at `untilMs`. An OUTDATED proposal can
   * be renewed.
   */
  readonly state: (typeof proposalStates)[number];
  readonly why: string;
  /** True if a restore or accepted data loss has stopped the schedule of this WAITING proposal, until it is resumed. */
  readonly held?: boolean | undefined;
  /** The reviewer who closed a WITHDRAWN proposal by rejecting it. */
  readonly rejectedBy?: string | undefined;
  readonly changes: readonly PlainChange<Content>[];
  readonly author: string;
  /** The token or workload rule with which the author made the proposal. */
  readonly token?: string | undefined;
  readonly comment: string;
  /** The Git commit that the changes come from. */
  readonly commit?: string | undefined;
  readonly proposedAtMs: number;
  readonly atMs?: number | undefined;
  readonly untilMs?: number | undefined;
  /** The authors of this proposal and of those it replaces. */
  readonly authors: readonly string[];
  readonly approvers: readonly string[];
  readonly approvalsNeeded: number;
  /** The reason for bypassing approvals. */
  readonly override?: string | undefined;
  readonly rollout?: Rollout | undefined;
  /** The revision that published the proposal. With a rollout, this is the ID of the release. */
  readonly revision?: number | undefined;
  /** The state of that release, while it is retained. */
  readonly releaseState?: 'RUNNING' | 'WAITING' | 'FOR_ALL' | 'TAKEN_BACK' | undefined;
}

export function plainProposal<Content>(
  message: ProposalMessage | null,
  contentOf: (document: Document) => Content,
): PlainProposal<Content> {
  const proposal = present(message ?? undefined, 'the response has a proposal');
  const { id, namespace, why, author, comment, proposedAtMs, authors, approvers, approvalsNeeded } = proposal;
  return {
    id,
    namespace,
    state: proposalStates[proposal.state - 1] ?? 'WAITING',
    why,
    held: proposal.held || undefined,
    rejectedBy: proposal.rejectedBy || undefined,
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
    token: proposal.token || undefined,
    comment,
    commit: proposal.commit || undefined,
    proposedAtMs,
    atMs: proposal.atMs || undefined,
    untilMs: proposal.untilMs || undefined,
    authors,
    approvers,
    approvalsNeeded,
    override: proposal.override || undefined,
    rollout: proposal.rollout ? plainRollout(proposal.rollout) : undefined,
    revision: proposal.revision || undefined,
    releaseState: releaseStates[proposal.releaseState - 1],
  };
}
