/** Users, roles and tokens: records of the machine outside the key space, and what each principal may do by them. */
import { ANONYMOUS, MEMBER, type MemberId, type Principal, UNKNOWN_CALLER } from '../../../base/ids.js';
import type { AuditHead } from '../../model/audit-head.js';
import type { Grant } from '../../model/grant.js';
import { Rights } from '../../model/rights.js';
import { ANONYMOUS_ROLE, DNS_ROLE, ROOT_ROLE, type Role, type Token, type User } from '../../model/users.js';
import type { Journal } from '../kv/journal.js';
import { RecordMap } from './record-map.js';

/** Name of the record that snapshot files leave out: whoever has it can make sessions. */
export const SIGNING_KEY_RECORD = 'key/';

interface AuthState {
  readonly enabled: boolean;
  /** Counts the changes, from 1 as etcd does. */
  readonly revision: number;
  readonly lastPrincipal: Principal;
}

const initial: AuthState = { enabled: false, revision: 1, lastPrincipal: UNKNOWN_CALLER };

/** Whom a principal stands for. */
export interface Holder {
  readonly user: User;
  readonly token?: Token;
}

export class AuthTable {
  readonly users: RecordMap<User>;
  readonly roles: RecordMap<Role>;
  /** By the hash of their secret. */
  readonly tokens: RecordMap<Token>;
  /** By member and file. They change no rights, so `revision` does not count them. */
  readonly auditHeads: RecordMap<{ readonly member: MemberId; readonly head: AuditHead }>;
  private readonly states: RecordMap<AuthState>;
  private readonly keys: RecordMap<string>;
  private state = initial;
  private readonly principals = new Map<Principal, User | Token>();
  /** Until the next change. */
  private readonly known = new Map<Principal, { readonly rights: Rights; readonly untilMs: number }>();
  /** By roles and a token's grants: thousands of callers may have the same large role. */
  private readonly shared = new Map<string, Rights>();
  private ofDns: Rights | undefined;

  constructor(journal: Journal) {
    const index = (before: User | Token | undefined, after: User | Token | undefined): void => {
      if (before) for (const id of principalsOf(before)) this.principals.delete(id);
      if (after) for (const id of principalsOf(after)) this.principals.set(id, after);
    };
    this.users = new RecordMap<User>(journal, 'user/', index);
    this.tokens = new RecordMap<Token>(journal, 'token/', index);
    this.roles = new RecordMap(journal, 'role/');
    this.auditHeads = new RecordMap(journal, 'audit/');
    this.keys = new RecordMap(journal, SIGNING_KEY_RECORD);
    this.states = new RecordMap<AuthState>(journal, 'state/', (_before, after = initial) => {
      this.state = after;
    });
  }

  /** False: everybody may do everything. */
  get enabled(): boolean {
    return this.state.enabled;
  }

  /** No user or role was ever made. */
  get isUnused(): boolean {
    return this.state === initial;
  }

  get surchargeBytes(): number {
    return this.users.surchargeBytes + this.roles.surchargeBytes + this.tokens.surchargeBytes;
  }

  get revision(): number {
    return this.state.revision;
  }

  /** Of sessions; undefined: none was needed yet. */
  get signingKey(): string | undefined {
    return this.keys.get('');
  }

  set signingKey(key: string) {
    this.keys.set('', key);
  }

  /** Undefined: it is no user's, or no longer. */
  holderOf(principal: Principal): Holder | undefined {
    const record = this.principals.get(principal);
    if (!record || 'roles' in record) return record && { user: record };
    const user = this.users.get(record.user);
    return user && { user, token: record };
  }

  /**
   * What a caller may do once users are on; undefined: what it has shown is not good, or no longer.
   * @param wallMs by which tokens end
   */
  rightsOf(principal: Principal, wallMs: number): Rights | undefined {
    if (principal === MEMBER) return Rights.all;
    let found = this.known.get(principal);
    if (!found) {
      const holder = this.holderOf(principal);
      if (!holder && principal !== ANONYMOUS) return undefined;
      found = { rights: this.sharedRights(holder), untilMs: holder?.token?.expiresAtMs ?? Number.POSITIVE_INFINITY };
      this.known.set(principal, found);
    }
    return wallMs < found.untilMs ? found.rights : undefined;
  }

  get dnsRights(): Rights {
    this.ofDns ??= this.enabled ? Rights.of(this.grantsOf([DNS_ROLE]), false) : Rights.all;
    return this.ofDns;
  }

  grantsOf(roles: readonly string[]): readonly Grant[] {
    return roles.flatMap((name) => (name === ROOT_ROLE ? [{ kind: 'admin' }] : (this.roles.get(name)?.grants ?? [])));
  }

  private sharedRights(holder: Holder | undefined): Rights {
    const name = JSON.stringify([holder?.user.roles, holder?.token?.grants]);
    const rights = this.shared.get(name) ?? this.rightsOfHolder(holder);
    this.shared.set(name, rights);
    return rights;
  }

  private rightsOfHolder(holder: Holder | undefined): Rights {
    const ofAll = Rights.of(this.grantsOf([ANONYMOUS_ROLE]), false);
    if (!holder) return ofAll;
    const ofUser = Rights.of(this.grantsOf(holder.user.roles), true);
    return (holder.token ? ofUser.intersection(Rights.of(holder.token.grants, true)) : ofUser).union(ofAll);
  }

  /** Never used before, so a command that was long on its way is not taken for somebody else's. commit() keeps the count. */
  newPrincipal(): Principal {
    const lastPrincipal = (this.state.lastPrincipal + 1) as Principal;
    this.state = { ...this.state, lastPrincipal };
    return lastPrincipal;
  }

  /** Ends a change. */
  commit(enabled = this.enabled): void {
    this.states.set('', { enabled, revision: this.revision + 1, lastPrincipal: this.state.lastPrincipal });
    this.known.clear();
    this.shared.clear();
    this.ofDns = undefined;
  }

  /** Puts back a record of an image. */
  load(name: string, json: string): void {
    for (const map of [this.users, this.roles, this.tokens, this.states, this.keys, this.auditHeads])
      map.load(name, json);
  }
}

function principalsOf(record: User | Token): readonly Principal[] {
  return 'roles' in record && record.password ? [record.id, record.password.id] : [record.id];
}
