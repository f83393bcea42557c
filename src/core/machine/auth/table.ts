/** Users, roles, tokens and issuers, and the permissions of each principal. Stored outside the key space. */

import { ANONYMOUS, MEMBER, type MemberId, type Principal, UNKNOWN_CALLER } from '../../../base/ids.js';
import { AUDIT_HEAD_RECORDS, type AuditHead } from '../../model/audit-head.js';
import type { Grant } from '../../model/grant.js';
import { ISSUER_RECORDS, type Issuer } from '../../model/issuer.js';
import { Permissions } from '../../model/permissions.js';
import type { Rule } from '../../model/rule.js';
import { ANONYMOUS_ROLE, DNS_ROLE, ROOT_ROLE, type Role, type Token, type User } from '../../model/users.js';
import type { Journal } from '../kv/journal.js';
import { EndedSessions } from './ended-sessions.js';
import { RecordMap } from './record-map.js';
import { RevokedTokens } from './revoked-tokens.js';

/** The record that holds the session signing key. Backups omit it, because the key allows forging sessions. */
export const SIGNING_KEY_RECORD = 'key/';

export interface AuthState {
  readonly enabled: boolean;
  /** The auth revision. It starts at 1, as in etcd, and increases with every change. */
  readonly revision: number;
  readonly lastPrincipal: Principal;
  /** The auth revision at which an administrator last replaced the signing key. */
  readonly keyRotatedAt?: number | undefined;
}

export interface AuditHeadRecord {
  readonly member: MemberId;
  readonly head: AuditHead;
}

const initial: AuthState = { enabled: false, revision: 1, lastPrincipal: UNKNOWN_CALLER };

/** The user behind a principal, and the token if the principal is a token. */
export interface CredentialHolder {
  readonly user: User;
  readonly token?: Token;
}

/** Everything that decides about a JWT. The object is replaced when any of it changes, so it can key a cache. */
export interface JwtTrust {
  readonly issuers: readonly Issuer[];
  /** Oldest first. */
  readonly rules: readonly (Token & { readonly rule: Rule })[];
}

export class AuthTable {
  readonly users: RecordMap<User>;
  readonly roles: RecordMap<Role>;
  /** Tokens, indexed by the hash of their secret. */
  readonly tokens: RecordMap<Token>;
  readonly issuers: RecordMap<Issuer>;
  /**
   * The latest hash-chain position (head) of each member's audit log files. Heads affect no permissions, so they do not
   * increase the auth revision.
   */
  readonly auditHeads: RecordMap<AuditHeadRecord>;
  readonly endedSessions: EndedSessions;
  readonly revokedTokens: RevokedTokens;
  private readonly states: RecordMap<AuthState>;
  private readonly keys: RecordMap<string>;
  private state = initial;
  private readonly principals = new Map<Principal, User | Token>();
  /** Permission cache, cleared on every auth change. */
  private readonly permissionsCache = new Map<
    Principal,
    { readonly permissions: Permissions; readonly untilMs: number }
  >();
  /** Shares one Rights object among callers with the same roles and token grants. There may be thousands of them. */
  private readonly shared = new Map<string, Permissions>();
  private dnsPermissionsCache: Permissions | undefined;
  private trustCache: JwtTrust | undefined;

  constructor(journal: Journal) {
    const index = (before: User | Token | undefined, after: User | Token | undefined): void => {
      if (before) for (const id of principalsOf(before)) this.principals.delete(id);
      if (after) for (const id of principalsOf(after)) this.principals.set(id, after);
    };
    this.users = new RecordMap<User>(journal, 'user/', index);
    this.tokens = new RecordMap<Token>(journal, 'token/', (before, after) => {
      index(before, after);
      // Extending a derived token does not call commit().
      if (before) this.permissionsCache.delete(before.id);
      if (before?.rule || after?.rule) this.trustCache = undefined;
    });
    this.roles = new RecordMap(journal, 'role/');
    this.issuers = new RecordMap(journal, ISSUER_RECORDS, () => {
      this.trustCache = undefined;
    });
    this.auditHeads = new RecordMap(journal, AUDIT_HEAD_RECORDS);
    this.endedSessions = new EndedSessions(journal, (principal) => this.principals.has(principal));
    this.revokedTokens = new RevokedTokens(journal);
    this.keys = new RecordMap(journal, SIGNING_KEY_RECORD);
    this.states = new RecordMap<AuthState>(journal, 'state/', (_before, after = initial) => {
      this.state = after;
    });
  }

  /** Whether authentication is enabled. While it is disabled, every caller has full access. */
  get enabled(): boolean {
    return this.state.enabled;
  }

  /** True if no user or role has ever been created. */
  get isUnused(): boolean {
    return this.state === initial;
  }

  get surchargeBytes(): number {
    return this.users.surchargeBytes + this.roles.surchargeBytes + this.tokens.surchargeBytes;
  }

  get revision(): number {
    return this.state.revision;
  }

  /** The key that signs login sessions, or undefined if none has been created yet. */
  get signingKey(): string | undefined {
    return this.keys.get('');
  }

  set signingKey(key: string) {
    this.keys.set('', key);
  }

  /** Sessions that were verified before this auth revision have ended, even on open streams. 0 if none have. */
  get keyRotatedAt(): number {
    return this.state.keyRotatedAt ?? 0;
  }

  /** commit() persists the revision. */
  rotateSigningKey(key: string): void {
    this.signingKey = key;
    this.state = { ...this.state, keyRotatedAt: this.revision + 1 };
  }

  /** Returns undefined if the principal is unknown or has been deleted. */
  holderOf(principal: Principal): CredentialHolder | undefined {
    const record = this.principals.get(principal);
    if (!record || 'roles' in record) return record && { user: record };
    const user = this.users.get(record.user);
    return user && { user, token: record };
  }

  /**
   * Returns the caller's permissions when authentication is enabled, or undefined if its credentials are invalid or
   * expired.
   * @param wallMs the wall-clock time to compare with a token's expiry
   */
  permissionsOf(principal: Principal, wallMs: number): Permissions | undefined {
    if (principal === MEMBER) return Permissions.all;
    let found = this.permissionsCache.get(principal);
    if (!found) {
      const holder = this.holderOf(principal);
      if (!holder && principal !== ANONYMOUS) return undefined;
      found = {
        permissions: this.sharedPermissions(holder),
        untilMs: holder?.token?.expiresAtMs ?? Number.POSITIVE_INFINITY,
      };
      this.permissionsCache.set(principal, found);
    }
    return wallMs < found.untilMs ? found.permissions : undefined;
  }

  get trust(): JwtTrust {
    this.trustCache ??= {
      issuers: this.issuers.all(),
      rules: this.tokens.all(({ rule }) => rule !== undefined).sort((a, b) => a.id - b.id) as JwtTrust['rules'],
    };
    return this.trustCache;
  }

  get dnsPermissions(): Permissions {
    this.dnsPermissionsCache ??= this.enabled ? Permissions.of(this.grantsOf([DNS_ROLE]), false) : Permissions.all;
    return this.dnsPermissionsCache;
  }

  grantsOf(roles: readonly string[]): readonly Grant[] {
    return roles.flatMap((name) => (name === ROOT_ROLE ? [{ kind: 'admin' }] : (this.roles.get(name)?.grants ?? [])));
  }

  private sharedPermissions(holder: CredentialHolder | undefined): Permissions {
    const name = JSON.stringify([holder?.user.roles, holder?.token?.grants]);
    const permissions = this.shared.get(name) ?? this.permissionsOfHolder(holder);
    this.shared.set(name, permissions);
    return permissions;
  }

  private permissionsOfHolder(holder: CredentialHolder | undefined): Permissions {
    const anonymousPermissions = Permissions.of(this.grantsOf([ANONYMOUS_ROLE]), false);
    if (!holder) return anonymousPermissions;
    const userPermissions = Permissions.of(this.grantsOf(holder.user.roles), true);
    return (
      holder.token ? userPermissions.intersection(Permissions.of(holder.token.grants, true)) : userPermissions
    ).union(anonymousPermissions);
  }

  /**
   * Principals are never reused, so a delayed command cannot be attributed to another user. commit() persists the
   * counter.
   */
  newPrincipal(): Principal {
    const lastPrincipal = (this.state.lastPrincipal + 1) as Principal;
    this.state = { ...this.state, lastPrincipal };
    return lastPrincipal;
  }

  /** Completes an auth change: increments the revision and clears the permission caches. */
  commit(enabled = this.enabled): void {
    const { lastPrincipal, keyRotatedAt } = this.state;
    this.states.set('', { enabled, revision: this.revision + 1, lastPrincipal, keyRotatedAt });
    this.permissionsCache.clear();
    this.shared.clear();
    this.dnsPermissionsCache = undefined;
  }

  /** Restores a record from a snapshot. */
  load(name: string, json: string): void {
    for (const map of [
      this.users,
      this.roles,
      this.tokens,
      this.issuers,
      this.states,
      this.keys,
      this.auditHeads,
      this.endedSessions,
      this.revokedTokens,
    ])
      map.load(name, json);
  }
}

function principalsOf(record: User | Token): readonly Principal[] {
  const credentials = 'roles' in record ? [record.password, record.sasl, record.sso] : [];
  return [record.id, ...credentials.flatMap((credential) => credential?.id ?? [])];
}
