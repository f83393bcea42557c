/**
 * A proposal is a set of changes that waits for approval, a scheduled time, or both. It is stored as JSON at
 * `/quorate/proposal/{namespace}/{id, 16 digits}`, with the content of its nth change at `…/{n}`. The proposed changes
 * are immutable. An amendment is a new proposal, so approving an id approves exactly that content, base version,
 * schedule and rollout.
 */

import { asBuffer, decodeJson } from '../../base/bytes.js';
import { ANONYMOUS, type Key, type Principal, type Revision } from '../../base/ids.js';
import type { Authorship } from './authorship.js';
import type { ChangeGroup } from './change-context.js';
import type { DocumentName } from './config-keys.js';
import { allNames, need, type RequiredPermission, type VerbOf } from './grant.js';
import type { ConfigContent } from './publication.js';
import type { ReleasePlan } from './releases/rollout.js';

export const PROPOSAL_ROOT = '/quorate/proposal/';

/** A TEMPORARY proposal has been published and will be undone at `untilMs`, after which it is EXPIRED. */
export type ProposalState = 'WAITING' | 'OUTDATED' | 'TEMPORARY' | 'PUBLISHED' | 'EXPIRED' | 'WITHDRAWN';

/** A user's identity at the time they proposed or approved. */
export interface Signature {
  readonly id: Principal;
  readonly user: string;
  readonly person: string;
}

export interface ProposedChange extends DocumentName {
  readonly deleted: boolean;
  /** See ConfigChange. */
  readonly derived: boolean;
  /** The stable version that the change is based on, which may be a deletion, or 0 if there was none. */
  readonly base: number;
  /** The version that the change was published as, or 0 if it has not been published. */
  readonly version: number;
}

/** When and how a proposal is to be published. */
export interface ProposalTerms {
  /** When to publish and when to undo the changes, in Unix milliseconds. 0 means not scheduled. */
  readonly atMs: number;
  readonly untilMs: number;
  /** The minimum number of approvals. The namespace may require more. */
  readonly approvals: number;
  /** The reason for bypassing review, or empty if review is not bypassed. */
  readonly override: string;
  /** The canary release plan, or undefined to publish to all consumers at once. */
  readonly plan?: ReleasePlan | undefined;
}

export interface Proposal {
  readonly namespace: string;
  /** The revision at which the proposal was created. */
  readonly id: Revision;
  readonly changes: readonly ProposedChange[];
  readonly again: boolean;
  readonly terms: ProposalTerms;
  readonly author: string;
  readonly comment: string;
  readonly proposedAtMs: number;
  /** The authors of the superseded proposals, then of this one. Empty if the caller was anonymous. */
  readonly authors: readonly Signature[];
  readonly approvers: readonly Signature[];
  /** The credentials of the last author. Absent below feature level 22. */
  readonly madeBy?: Authorship;
  /** True if the proposal is not scheduled or its scheduled time has arrived. */
  readonly isDue: boolean;
  /** When a restore or accepted data loss put the schedule on hold. Absent once a person has resumed it. */
  readonly heldAtMs?: number | undefined;
  readonly state: ProposalState;
  readonly why: string;
  /** The reviewer who closed a WITHDRAWN proposal by rejecting it. */
  readonly rejectedBy?: string | undefined;
  /** The revision that published the proposal, which is also the id of its release, or 0 if it is unpublished. */
  readonly publishedAt: Revision;
  /** The author of the published versions, if the caller stated another one than `author`. */
  readonly statedAuthor?: string | undefined;
  readonly commit?: string | undefined;
  /** The change that its publication will be part of. */
  readonly partOf?: ChangeGroup | undefined;
}

export function proposalKey({ namespace, id }: Pick<Proposal, 'namespace' | 'id'>): Key {
  return `${PROPOSAL_ROOT}${namespace}/${String(id).padStart(16, '0')}` as Key;
}

export function contentKey(proposal: Proposal, position: number): Key {
  return `${proposalKey(proposal)}/${position}` as Key;
}

/** Returns undefined if `key` is not a proposal's main record. */
export function proposalIdOf(key: Key): number | undefined {
  const digits = key.startsWith(PROPOSAL_ROOT) && /\/(\d{16})$/.exec(key)?.[1];
  return digits ? Number(digits) : undefined;
}

export function parseProposal(record: Uint8Array): Proposal {
  return decodeJson<Proposal>(record);
}

export type ContentHead = Omit<ConfigContent, 'value'>;

/** Serializes content as one line of JSON metadata followed by the value. */
export function contentRecord({ value, contentType, sha256, source }: ConfigContent): Uint8Array {
  const head: ContentHead = { contentType, sha256, source };
  return Buffer.concat([Buffer.from(`${JSON.stringify(head)}\n`), value]);
}

export function parseContent(record: Uint8Array): ConfigContent {
  const bytes = asBuffer(record);
  const end = bytes.indexOf('\n');
  const head = JSON.parse(bytes.toString('utf8', 0, end)) as ContentHead;
  return { ...head, value: bytes.subarray(end + 1) };
}

/** Returns the id of the user whose quota the proposal counts toward. */
export function authorOf({ authors }: Proposal): Principal {
  return authors.at(-1)?.id ?? ANONYMOUS;
}

/** Returns the name of the user who made the proposal, or undefined if the caller was anonymous. */
export function proposerOf({ authors }: Proposal): string | undefined {
  return authors.at(-1)?.user;
}

/** Returns true if the proposal is still unpublished, so its content is stored and it can be renewed. */
export function isUnpublished({ state }: Proposal): boolean {
  return state === 'WAITING' || state === 'OUTDATED';
}

/** Returns true if the proposal will publish itself at its time, once it has its approvals. */
export function isScheduled({ state, terms }: Proposal): boolean {
  return state === 'WAITING' && terms.atMs > 0;
}

/** A held proposal is WAITING, because released clients know no other state for it. */
export function isHeld({ state, heldAtMs }: Proposal): boolean {
  return state === 'WAITING' && heldAtMs !== undefined;
}

/** Returns the time of the proposal's next scheduled transition, or Infinity if there is none. */
export function nextTimeOf(proposal: Proposal): number {
  const { state, isDue, terms } = proposal;
  if ((state !== 'WAITING' && state !== 'TEMPORARY') || isHeld(proposal)) return Number.POSITIVE_INFINITY;
  return (isDue ? terms.untilMs : terms.atMs) || Number.POSITIVE_INFINITY;
}

type Changing = { readonly changes: readonly (DocumentName & { readonly derived?: boolean | undefined })[] };

/**
 * Returns the permissions that `verb` on a proposal requires.
 * @param proposal undefined if it does not exist. Only callers with `verb` on some document may learn that.
 */
export function permissionsFor(verb: VerbOf<'config'>, proposal: Changing | undefined): RequiredPermission[] {
  if (!proposal) return [need.some({ kind: 'config', verb, ...allNames })];
  return proposal.changes.flatMap(({ namespace, key, derived }) =>
    derived ? [] : need.document(verb, namespace, key),
  );
}
