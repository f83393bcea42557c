/** Manages proposals: document changes that wait for approvals, for a scheduled time, or both. */

import {
  type ListProposalsResponse,
  type Proposal as ProposalMessage,
  type ProposalResponse,
  proposalService,
} from '../../wire/proto/gen/quorate.js';
import { type PlainProposal, plainProposal } from '../../wire/proto/plain-proposal.js';
import { invalidArgument } from '../checks.js';
import type { Connection } from '../connection/connection.js';
import { readMessage } from '../connection/read.js';
import type { CallOptions, ReadOptions } from '../options.js';
import { type MutationOptions, type PublishChange, type PublishOptions, publishRequest } from './config-changes.js';
import { ConfigDocument } from './document.js';
import { type CanaryOptions, checkedRollout } from './releases.js';

/** A set of document changes that waits for approvals or for a scheduled time. */
export type Proposal = PlainProposal<ConfigDocument>;

/** Options for `proposals.propose`. */
export interface ProposeOptions extends MutationOptions, Pick<PublishOptions, 'again'> {
  /**
   * The earliest time to publish. A string can be RFC 3339 with an offset, `2027-03-01 09:00 Europe/Paris` or `+90m`.
   */
  readonly at?: Date | string | undefined;
  /** Makes the change temporary: the previous values are restored at this time. */
  readonly until?: Date | string | undefined;
  /** The number of required approvals. Defaults to the namespace's setting, and to at least 1 if no time is given. */
  readonly approvals?: number | undefined;
  /** A reason for bypassing approval. Requires the `config override` permission. */
  readonly override?: string | undefined;
  /** Starts a canary release instead of publishing to all consumers at once. */
  readonly rollout?: CanaryOptions | undefined;
  /**
   * The ID of a proposal to withdraw and replace. Its authors and any options not set here carry over; its approvals do
   * not.
   */
  readonly replaces?: number | undefined;
}

/** Options for `proposals.list`. */
export interface ListProposalsOptions extends ReadOptions {
  /** Returns only proposals in this namespace. */
  readonly namespace?: string | undefined;
  /** Includes proposals that have ended. */
  readonly all?: boolean | undefined;
}

/** Manages proposals for reviewed and scheduled changes. Available as `quorate.config.proposals`. */
export class ProposalClient {
  /** @internal Created by `connect()`. */
  constructor(private readonly connection: Connection) {}

  /**
   * Proposes up to 128 changes in one namespace. They are validated as in `publish`. With `replaces` and no changes,
   * the replaced proposal is renewed.
   */
  async propose(changes: readonly PublishChange[], options: ProposeOptions = {}): Promise<Proposal> {
    const { approvals, override, rollout, replaces } = options;
    const request = {
      ...publishRequest(this.connection, changes, options),
      at: timeText(options.at, 'at'),
      until: timeText(options.until, 'until'),
      approvals,
      override,
      rollout: rollout && checkedRollout(rollout),
      replaces,
    };
    return this.connection.unary(procedures.propose, request, options);
  }

  /**
   * Approves a proposal. The last required approval publishes it, unless it is scheduled for later.
   * @throws QuorateError CANNOT_APPROVE, PROPOSAL_OUTDATED, PROPOSAL_ENDED
   */
  async approve(id: number, options?: CallOptions): Promise<Proposal> {
    return this.connection.unary(procedures.approve, { id, requestId: this.connection.nextRequestId() }, options);
  }

  /**
   * Closes an unpublished proposal as a reviewer. It becomes WITHDRAWN, with `rejectedBy` set.
   * @throws QuorateError PROPOSAL_ENDED
   */
  async reject(id: number, options: MutationOptions = {}): Promise<Proposal> {
    const request = { id, author: options.author, reason: options.comment, requestId: this.connection.nextRequestId() };
    return this.connection.unary(procedures.reject, request, options);
  }

  /**
   * Resumes the schedule of a proposal that is `held` after a restore. If its time has passed, it is published shortly
   * afterward.
   * @throws QuorateError PROPOSAL_OUTDATED, PROPOSAL_ENDED
   */
  async resume(id: number, options?: CallOptions): Promise<Proposal> {
    return this.connection.unary(procedures.resume, { id, requestId: this.connection.nextRequestId() }, options);
  }

  /**
   * Withdraws an unpublished proposal, or reverts a temporary change now.
   * @throws QuorateError PROPOSAL_ENDED
   */
  async withdraw(id: number, options: MutationOptions = {}): Promise<Proposal> {
    const request = { id, author: options.author, reason: options.comment, requestId: this.connection.nextRequestId() };
    return this.connection.unary(procedures.withdraw, request, options);
  }

  /**
   * Returns a proposal, including the proposed content. The values of secrets are included only with `reveal`.
   * @throws QuorateError PROPOSAL_NOT_FOUND
   */
  async get(id: number, options?: ReadOptions & { readonly reveal?: boolean | undefined }): Promise<Proposal> {
    return this.connection.unary(procedures.get, { id, reveal: options?.reveal, read: readMessage(options) }, options);
  }

  /** Iterates over proposals, newest first. Pages are fetched on demand. */
  async *list(options?: ListProposalsOptions): AsyncGenerator<Proposal, void, undefined> {
    const request = { namespace: options?.namespace, all: options?.all, read: readMessage(options) };
    let pageToken = '';
    do {
      const page: ListProposalsResponse = await this.connection.unary(
        procedures.list,
        { ...request, pageToken },
        options,
      );
      yield* page.proposals.map(proposalOf);
      pageToken = page.nextPageToken;
    } while (pageToken !== '');
  }
}

/** Rejects an empty string, so that an unset variable is not taken to mean "now" or "forever". */
export function timeText(time: Date | string | undefined, field: string): string | undefined {
  if (time === undefined || (typeof time === 'string' && time !== '')) return time;
  if (time instanceof Date && !Number.isNaN(time.getTime())) return time.toISOString();
  throw invalidArgument(field, 'a valid Date or a time string', time);
}

export function proposalOf(message: ProposalMessage | null): Proposal {
  return plainProposal(message, (document) => new ConfigDocument(document));
}

const convert = ({ proposal }: ProposalResponse) => proposalOf(proposal);

const procedures = {
  propose: { method: proposalService.propose, convert },
  approve: { method: proposalService.approve, convert },
  reject: { method: proposalService.reject, convert },
  resume: { method: proposalService.resume, convert },
  withdraw: { method: proposalService.withdraw, convert },
  get: { method: proposalService.get, convert },
  list: { method: proposalService.list, convert: (page: ListProposalsResponse) => page },
};
