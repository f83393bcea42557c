/** Users, roles and tokens as stored in the state machine. */

import type { Principal } from '../../base/ids.js';
import type { Authorship } from './authorship.js';
import type { Grant } from './grant.js';
import type { Rule } from './rule.js';

/** The role with full access. As in etcd, it works without having been created. */
export const ROOT_ROLE = 'root';
/** The administrator account that etcd's tools create. */
export const ROOT_USER = 'root';
/** The role of anonymous callers. Its grants also apply to every authenticated user. */
export const ANONYMOUS_ROLE = 'anonymous';
/** The role that determines which services DNS queries can see. */
export const DNS_ROLE = 'dns';

export interface User {
  /** The user's id, which is also the principal for the user's client certificates. */
  readonly id: Principal;
  readonly name: string;
  /** The user's role names, sorted. */
  readonly roles: readonly string[];
  /** The person who owns this account. Reviews count all accounts of one person as one. See personOf. */
  readonly person?: string | undefined;
  /** Each password is a separate principal, so that changing it invalidates its sessions. */
  readonly password?: { readonly id: Principal; readonly hash: string; readonly madeBy?: Authorship } | undefined;
  /** The SASL password for ZooKeeper clients, which is a principal too (server/secrets/sasl-passwords.ts). */
  readonly sasl?: { readonly id: Principal; readonly encrypted: string; readonly madeBy?: Authorship } | undefined;
  /** Set for a person who logs in through an issuer. Such a user has no other credentials. */
  readonly sso?: SsoAccount | undefined;
}

export interface SsoAccount {
  /** The principal of the person's login sessions. */
  readonly id: Principal;
  readonly issuer: string;
  readonly sub: string;
  /** The person's name at the first login, without the issuer's name or a suffix. */
  readonly shortName: string;
  /** The person's groups that the group map named at the latest login, sorted. */
  readonly groups: readonly string[];
}

/** Until an administrator links or separates them, `ann` and `corp/ann` are one person. */
export function personOf({ person, sso, name }: User): string {
  return person ?? sso?.shortName ?? name;
}

export interface Role {
  readonly name: string;
  readonly grants: readonly Grant[];
}

export interface Token {
  readonly id: Principal;
  readonly user: string;
  /** The token's name, unique per user. */
  readonly name: string;
  /** The hex hash of the token's secret. A rule has a key here that no secret hashes to. */
  readonly sha256: string;
  /** The token's effective permissions are the intersection of these grants and its user's. */
  readonly grants: readonly Grant[];
  /** The expiry time in Unix milliseconds. */
  readonly expiresAtMs: number;
  /** Absent from tokens that were created below feature level 17. */
  readonly createdAtMs?: number | undefined;
  /** Absent from derived tokens, and from tokens that were created below feature level 22. */
  readonly madeBy?: Authorship;
  /** True once a member has seen the token in use shortly before its expiry. */
  readonly isExpiring?: true | undefined;
  /** Set for a workload rule: a token without a secret, which JWTs with matching claims authenticate as. */
  readonly rule?: Rule | undefined;
  /** Set for a token that a workload got in exchange for a JWT. `parent` is the rule. */
  readonly derived?: { readonly parent: Principal; readonly subject: JwtSubject } | undefined;
}

/** The claims that identify a JWT's bearer in the audit log. */
export interface JwtSubject {
  readonly sub?: string | undefined;
  /** The pod or the CI run, such as `pod api-5d9c`. */
  readonly workload?: string | undefined;
}
