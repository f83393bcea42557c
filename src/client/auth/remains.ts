/** The records that outlast a credential, a permission or a namespace. */
import type { Remains as RemainsMessage, RemainsSubjectIn } from '../../wire/proto/gen/quorate.js';

/** Something that was taken away, for `auth.remains`. It does not have to exist. */
export type RemainsSubject =
  | { readonly user: string }
  /** The user whose password was changed. */
  | { readonly password: string }
  | { readonly token: { readonly user: string; readonly name: string } }
  /** The users who have lost some of these grants. An empty name stands for the `anonymous` role. */
  | { readonly access: { readonly users: readonly string[]; readonly grants: readonly string[] } }
  | { readonly namespace: string };

/** A record that still acts, or still gives access. */
export interface RemainingItem {
  /** Such as `proposal`, `token` or `grant`. See docs/reference/what-remains.md. */
  readonly kind: string;
  /** The ID of a proposal or release, or the name of the token, user, webhook, issuer, document or role. */
  readonly name: string;
  /** A token's user, a role's grant, a document of a release, or the other namespaces of a webhook. */
  readonly details: readonly string[];
  /** Says what the item is and what it still does, for people. */
  readonly description: string;
  /** True if ending it needs input, or would also affect others. */
  readonly manual: boolean;
}

/** The result of `auth.remains`. */
export interface Remains {
  /** At most 1,000. */
  readonly items: readonly RemainingItem[];
  /** The number of items beyond that limit. */
  readonly more: number;
  /** The number of items that the caller may not read. */
  readonly hidden: number;
  /** The number of tokens that may belong on the list, but were created before their creator was recorded. */
  readonly unattributed: number;
  /** False if the search did not finish. */
  readonly complete: boolean;
}

export function subjectMessage(subject: RemainsSubject): RemainsSubjectIn {
  if ('token' in subject) return { token: { user: subject.token.user, token: subject.token.name } };
  if ('access' in subject) return { access: { users: [...subject.access.users], grants: [...subject.access.grants] } };
  return subject;
}

/** @param message null if the list is unknown */
export function plainRemains(message: RemainsMessage | null): Remains {
  const { items = [], more = 0, hidden = 0, unattributed = 0, complete = false } = message ?? {};
  return {
    items: items.map(({ kind, name, details, description, manual }) => ({ kind, name, details, description, manual })),
    more,
    hidden,
    unattributed,
    complete,
  };
}
