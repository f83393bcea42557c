/**
 * Changes that wait for approvals, for a time, or both: JSON at `/quorate/proposal/{namespace}/{id, 16 digits}`, and the content of its n-th change at `…/{n}`.
 * What is proposed never changes: an amendment is another proposal, so an approval of an id is one of those bytes, base versions, times and steps.
 */
import { asBuffer, decodeJson } from '../../base/bytes.js';
import type { Key, Principal, Revision } from '../../base/ids.js';
import type { DocumentName } from './config-keys.js';
import { allNames, type Need, need, type VerbOf } from './grant.js';
import type { ConfigContent } from './publication.js';
import type { ReleasePlan } from './rollout.js';

export const PROPOSAL_ROOT = '/quorate/proposal/';

/** TEMPORARY: published, and to be undone at `untilMs`; then it is EXPIRED. */
export type ProposalState = 'WAITING' | 'OUTDATED' | 'TEMPORARY' | 'PUBLISHED' | 'EXPIRED' | 'WITHDRAWN';

/** A user, as it was when it proposed or approved. */
export interface Signature {
  readonly id: Principal;
  readonly user: string;
  readonly person: string;
}

export interface ProposedChange extends DocumentName {
  readonly deleted: boolean;
  /** See ConfigChange. */
  readonly derived: boolean;
  /** The version for all that it was made for, which may be a deletion; 0: there was none. */
  readonly base: number;
  /** That it was published as; 0: it was not. */
  readonly version: number;
}

/** When and how changes are to be published. */
export interface Terms {
  /** Milliseconds since 1970; 0: none. */
  readonly atMs: number;
  readonly untilMs: number;
  /** At least; its namespace may ask for more. */
  readonly approvals: number;
  /** Why it goes without them; empty: it does not. */
  readonly override: string;
  /** Undefined: to all at once. */
  readonly plan?: ReleasePlan | undefined;
}

export interface Proposal {
  readonly namespace: string;
  /** The revision in which it was made. */
  readonly id: Revision;
  readonly changes: readonly ProposedChange[];
  readonly again: boolean;
  readonly terms: Terms;
  readonly author: string;
  readonly comment: string;
  readonly proposedAtMs: number;
  /** Of those that it replaces, then its own. None: the caller had no name. */
  readonly authors: readonly Signature[];
  readonly approvers: readonly Signature[];
  /** It waits for no time, or no longer. */
  readonly isDue: boolean;
  readonly state: ProposalState;
  readonly why: string;
  /** The revision that published it, and so the id of its release; 0: none. */
  readonly publishedAt: Revision;
}

export function proposalKey({ namespace, id }: Pick<Proposal, 'namespace' | 'id'>): Key {
  return `${PROPOSAL_ROOT}${namespace}/${String(id).padStart(16, '0')}` as Key;
}

export function contentKey(proposal: Proposal, position: number): Key {
  return `${proposalKey(proposal)}/${position}` as Key;
}

/** Undefined: not the key of a proposal itself. */
export function proposalIdOf(key: Key): number | undefined {
  const digits = key.startsWith(PROPOSAL_ROOT) && /\/(\d{16})$/.exec(key)?.[1];
  return digits ? Number(digits) : undefined;
}

export function parseProposal(record: Uint8Array): Proposal {
  return decodeJson<Proposal>(record);
}

/** A line of JSON, then the bytes. */
export function contentRecord({ value, contentType, sha256, source }: ConfigContent): Uint8Array {
  return Buffer.concat([Buffer.from(`${JSON.stringify({ contentType, sha256, source })}\n`), value]);
}

export function parseContent(record: Uint8Array): ConfigContent {
  const bytes = asBuffer(record);
  const end = bytes.indexOf('\n');
  const head = JSON.parse(bytes.toString('utf8', 0, end)) as Omit<ConfigContent, 'value'>;
  return { ...head, value: bytes.subarray(end + 1) };
}

/** It has its contents, and may be renewed. */
export function isUnpublished({ state }: Proposal): boolean {
  return state === 'WAITING' || state === 'OUTDATED';
}

/** When something is to become of it by itself; Infinity: never. */
export function nextTimeOf({ state, isDue, terms }: Proposal): number {
  if (state !== 'WAITING' && state !== 'TEMPORARY') return Number.POSITIVE_INFINITY;
  return (isDue ? terms.untilMs : terms.atMs) || Number.POSITIVE_INFINITY;
}

type Changing = { readonly changes: readonly (DocumentName & { readonly derived?: boolean | undefined })[] };

/** @param proposal undefined: it is not known, which only those are told who have the verb for something */
export function needsFor(verb: VerbOf<'config'>, proposal: Changing | undefined): Need[] {
  if (!proposal) return [need.some({ kind: 'config', verb, ...allNames })];
  return proposal.changes.flatMap(({ namespace, key, derived }) =>
    derived ? [] : need.document(verb, namespace, key),
  );
}
