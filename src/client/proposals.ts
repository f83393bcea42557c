/** Proposals: changes of documents that wait for approvals, for a time, or both. */

import {
  type ListProposalsResponse,
  type Proposal as ProposalMessage,
  type ProposalResponse,
  proposalService,
} from '../wire/proto/gen/quorate.js';
import { type PlainProposal, plainProposal } from '../wire/proto/plain-proposal.js';
import { wrong } from './checks.js';
import { type MutationOptions, type PublishChange, type PublishOptions, publishRequest } from './config-changes.js';
import type { Connection } from './connection.js';
import { ConfigDocument } from './document.js';
import type { CallOptions, ReadOptions } from './options.js';
import { readMessage } from './read.js';
import { type CanaryOptions, checkedRollout } from './releases.js';

export type Proposal = PlainProposal<ConfigDocument>;

export interface ProposeOptions extends MutationOptions, Pick<PublishOptions, 'again'> {
  /** Not before this time. Text is RFC 3339 with an offset, `2027-03-01 09:00 Europe/Paris`, or `+90m`. */
  readonly at?: Date | string;
  /** At this time the values from before come back. */
  readonly until?: Date | string;
  /** At least so many. By default what the namespace asks for, and 1 if it has no time. */
  readonly approvals?: number;
  /** A reason to go without approvals. Needs the grant `config override`. */
  readonly override?: string;
  /** It begins a release instead of going to all at once. */
  readonly rollout?: CanaryOptions;
  /** A proposal that is withdrawn for this one. Its authors stay, and what is not given here; its approvals do not. */
  readonly replaces?: number;
}

export interface ListProposalsOptions extends ReadOptions {
  readonly namespace?: string;
  /** Also those that have ended. */
  readonly all?: boolean;
}

/** `quorate.config.proposals`. */
export class ProposalClient {
  /** Made by connect(). */
  constructor(private readonly connection: Connection) {}

  /** Up to 128 changes of one namespace, checked as by a publish. With `replaces` and no changes, that proposal is renewed. */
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

  /** @throws QuorateError CANNOT_APPROVE, PROPOSAL_OUTDATED, PROPOSAL_ENDED */
  async approve(id: number, options?: CallOptions): Promise<Proposal> {
    return this.connection.unary(procedures.approve, { id, requestId: this.connection.nextRequestId() }, options);
  }

  /** Drops one that is not published, or ends a temporary one now. @throws QuorateError PROPOSAL_ENDED */
  async withdraw(id: number, options: MutationOptions = {}): Promise<Proposal> {
    const request = { id, author: options.author, reason: options.comment, requestId: this.connection.nextRequestId() };
    return this.connection.unary(procedures.withdraw, request, options);
  }

  /** With its contents; those of secrets only with `reveal`. @throws QuorateError PROPOSAL_NOT_FOUND */
  async get(id: number, options?: ReadOptions & { readonly reveal?: boolean }): Promise<Proposal> {
    return this.connection.unary(procedures.get, { id, reveal: options?.reveal, read: readMessage(options) }, options);
  }

  /** Newest first; pages are fetched as needed. */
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

/** Empty text, as of a variable that is not set, must not mean "now" or "for ever". */
function timeText(time: Date | string | undefined, field: string): string | undefined {
  if (time === undefined || (typeof time === 'string' && time !== '')) return time;
  if (time instanceof Date && !Number.isNaN(time.getTime())) return time.toISOString();
  throw wrong(field, 'a valid Date, or a time as text', time);
}

function proposalOf(message: ProposalMessage | null): Proposal {
  return plainProposal(message, (document) => new ConfigDocument(document));
}

const convert = ({ proposal }: ProposalResponse) => proposalOf(proposal);

const procedures = {
  propose: { method: proposalService.propose, convert },
  approve: { method: proposalService.approve, convert },
  withdraw: { method: proposalService.withdraw, convert },
  get: { method: proposalService.get, convert },
  list: { method: proposalService.list, convert: (page: ListProposalsResponse) => page },
};
