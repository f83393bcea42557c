/** The interface between the list of what remains and the code that searches one kind of record. */
import { visibleName } from '../../base/text/visible-name.js';
import type { StateMachine } from '../../core/machine/state-machine.js';
import type { RequiredPermission } from '../../core/model/grant.js';
import type { Author, Removal } from './removal.js';

export interface Search {
  /** Read it again after each step, because installing a Raft snapshot replaces it. */
  readonly machine: StateMachine;
  readonly removal: Removal;
  /** The user who asks, or undefined for an anonymous caller. */
  readonly caller: string | undefined;
}

/** See RemainingItem in proto/quorate/v1/remains.proto. */
export interface Found {
  readonly kind: string;
  readonly name: string;
  readonly details?: string[];
  readonly description: string;
  readonly manual?: boolean;
  /** The permissions that a caller needs to see the item. */
  readonly needs: readonly RequiredPermission[];
}

/**
 * Yields each item, `unattributed` for a token whose creator is unknown, and undefined after other work, so that the
 * member can pause the search.
 */
export type Finder = (search: Search) => Iterable<Found | 'unattributed' | undefined>;

/** A part of a search, which yields wherever the member may pause it. */
export type Work<T> = Generator<undefined, T, void>;

export function authorText({ user, token }: Author): string {
  return token ? `token ${visibleName(token)} of ${visibleName(user)}` : visibleName(user);
}

/** Names the direct author, and the matching one if that is further back. */
export function authorsText([direct]: readonly Author[], matched: Author): string {
  return direct && direct !== matched
    ? `${authorText(direct)}, which goes back to ${authorText(matched)}`
    : authorText(matched);
}
