/** Users, roles and tokens, as the machine keeps them. */
import type { Principal } from '../../base/ids.js';
import type { Grant } from './grant.js';

/** Who has it may do everything, whether it was made or not (etcd). */
export const ROOT_ROLE = 'root';
/** The administrator that etcd's tools make. */
export const ROOT_USER = 'root';
/** What callers without a name may do, and so everybody. */
export const ANONYMOUS_ROLE = 'anonymous';
/** What DNS tells. */
export const DNS_ROLE = 'dns';

export interface User {
  /** Also the principal of its certificates. */
  readonly id: Principal;
  readonly name: string;
  /** Sorted. */
  readonly roles: readonly string[];
  /** Whose account it is: in a review, the accounts of one person count as one. Undefined: the person is called like the user. */
  readonly person?: string | undefined;
  /** Each password is a principal of its own, so that sessions end with it. */
  readonly password?: { readonly id: Principal; readonly hash: string } | undefined;
}

export interface Role {
  readonly name: string;
  readonly grants: readonly Grant[];
}

export interface Token {
  readonly id: Principal;
  readonly user: string;
  /** Among those of its user. */
  readonly name: string;
  /** Of its secret, hex. */
  readonly sha256: string;
  /** It may do what these allow and its user may, too. */
  readonly grants: readonly Grant[];
  /** Milliseconds since 1970. */
  readonly expiresAtMs: number;
}
