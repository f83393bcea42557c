/**
 * The reference model of permissions at one log position. It shares no logic with the product and does not use its
 * principal numbers. Grants and required permissions are in their text form. `lease` and `own USER` are requirements
 * that have no corresponding grant.
 */
import type { AuthChange } from '../../../src/core/machine/commands/change-auth.js';
import { grantText } from '../../../src/core/model/grant-text.js';

/** A caller's credential. Passwords are never reused, and each is its own hash (port.ts). */
export type Credential =
  | { readonly kind: 'none' }
  | { readonly kind: 'certificate'; readonly user: string }
  | { readonly kind: 'password'; readonly user: string; readonly password: string }
  | { readonly kind: 'session'; readonly secret: string; readonly password: string; readonly key: string | undefined }
  | { readonly kind: 'token'; readonly secret: string; readonly sha256: string };

/** The identity that a credential resolves to: a user's `life`, a password, a token hash, `nobody` or `stranger`. */
export type Identity = string;
export const nobody: Identity = 'nobody';
export const stranger: Identity = 'a stranger';

interface User {
  readonly name: string;
  /** Distinguishes a recreated user from a deleted one with the same name. */
  readonly life: Identity;
  readonly roles: Set<string>;
  password: string | undefined;
}

interface Token {
  readonly user: string;
  readonly name: string;
  readonly grants: readonly string[];
  readonly endsAtMs: number;
  /** True once it has caused an alert about its expiry. */
  isAnnounced?: boolean;
}

const ofPrograms = ['config write *', 'service manage *', 'key readwrite *'];
const implied: Readonly<Record<string, readonly string[]>> = {
  'config write': ['read'],
  'service register': ['read'],
  'service manage': ['read', 'register'],
  'key readwrite': ['read', 'write'],
};

export class Policy {
  enabled = false;
  /** The session signing key. */
  key: string | undefined;
  readonly users = new Map<string, User>();
  readonly roles = new Map<string, Set<string>>();
  readonly tokens = new Map<Identity, Token>();
  private lives = 0;

  identify(credential: Credential): Identity {
    if (credential.kind === 'none' || this.users.size === 0) return nobody;
    if (credential.kind === 'certificate') return this.users.get(credential.user)?.life ?? nobody;
    if (credential.kind === 'session') return credential.key === this.key ? credential.password : stranger;
    const identity = credential.kind === 'token' ? credential.sha256 : credential.password;
    return this.userOf(identity) ? identity : stranger;
  }

  userOf(identity: Identity): User | undefined {
    const token = this.tokens.get(identity);
    if (token) return this.users.get(token.user);
    return [...this.users.values()].find(({ life, password }) => identity === life || identity === password);
  }

  hasEnded(identity: Identity, wallMs: number): boolean {
    return wallMs >= (this.tokens.get(identity)?.endsAtMs ?? Number.POSITIVE_INFINITY);
  }

  allows(identity: Identity, needs: readonly string[], wallMs: number): boolean {
    return !this.enabled || needs.every((need) => !this.hasEnded(identity, wallMs) && this.has(identity, need));
  }

  /** Whether the identity has the permission, regardless of whether authentication is enabled. */
  has(identity: Identity, need: string): boolean {
    if (need.startsWith('key readwrite'))
      return ['read', 'write'].every((verb) => this.has(identity, need.replace('readwrite', verb)));
    const [user, token] = [this.userOf(identity), this.tokens.get(identity)];
    if (!user && identity !== nobody) return false;
    const ofAll = this.grantsOf(['anonymous']);
    if (need === 'lease') return user !== undefined || ofAll.some((grant) => !grant.includes(' read '));
    if (covers(ofAll, need)) return true;
    if (!user || (token && !covers(token.grants, need))) return false;
    return (!token && need === `own ${user.name}`) || covers(this.grantsOf([...user.roles]), need);
  }

  /** Returns a copy of the policy with the change applied. */
  with(change: AuthChange, wallMs: number): Policy {
    const next = Object.assign(new Policy(), structuredClone({ ...this }));
    next.make(change, wallMs);
    return next;
  }

  private make(change: AuthChange, wallMs: number): void {
    switch (change.action) {
      case 'enable':
        if (!this.enabled) this.key = change.signingKey;
        this.enabled = true;
        if (change.admin) this.put(change.admin.user, change.admin.passwordHash, ['root']);
        return;
      case 'setSigningKey':
        this.key ??= change.signingKey;
        return;
      case 'disable':
        this.enabled = false;
        return;
      case 'addUser':
        this.put(change.user, change.passwordHash, change.roles);
        return;
      case 'setPassword':
        this.put(change.user, change.passwordHash);
        return;
      case 'deleteUser':
        this.users.delete(change.user);
        this.dropTokens(({ user }) => user === change.user);
        return;
      case 'grantRole':
        this.users.get(change.user)?.roles.add(change.role);
        return;
      case 'revokeRole':
        this.users.get(change.user)?.roles.delete(change.role);
        return;
      case 'addRole':
      case 'addGrants':
        this.roles.set(change.role, new Set([...this.grantsOf([change.role]), ...change.grants.map(grantText)]));
        return;
      case 'revokeGrants':
        for (const grant of change.grants) this.roles.get(change.role)?.delete(grantText(grant));
        return;
      case 'deleteRole':
        this.roles.delete(change.role);
        for (const { roles } of this.users.values()) roles.delete(change.role);
        return;
      case 'addToken': {
        const grants = change.grants.length > 0 ? change.grants.map(grantText) : ofPrograms;
        // A token that is kept for its name still works on a member whose clock has not reached its expiry.
        const isKept = ({ user, name, isAnnounced }: Token) =>
          isAnnounced && !(user === change.user && name === change.name);
        this.dropTokens((token) => token.endsAtMs <= wallMs && !isKept(token));
        this.tokens.set(change.sha256, { user: change.user, name: change.name, grants, endsAtMs: change.expiresAtMs });
        return;
      }
      case 'announceExpiry': {
        const token = this.tokens.get(change.sha256);
        if (token) token.isAnnounced = true;
        return;
      }
      case 'revokeToken':
        this.dropTokens(({ user, name }) => user === change.user && name === change.name);
    }
  }

  private put(name: string, password: string | undefined, roles: readonly string[] = []): void {
    const known = this.users.get(name) ?? { life: `${name}#${++this.lives}`, roles: [] };
    this.users.set(name, { name, life: known.life, password, roles: new Set([...known.roles, ...roles]) });
  }

  private dropTokens(where: (token: Token) => boolean): void {
    for (const [identity, token] of this.tokens) if (where(token)) this.tokens.delete(identity);
  }

  private grantsOf(roles: readonly string[]): string[] {
    return roles.flatMap((role) => (role === 'root' ? ['admin'] : [...(this.roles.get(role) ?? [])]));
  }
}

function covers(grants: readonly string[], need: string): boolean {
  const [kind, verb = '', name = ''] = need.split(' ');
  return grants.some((grant) => {
    if (grant === 'admin') return true;
    const [itsKind, itsVerb, names = ''] = grant.split(' ');
    if (itsKind !== kind || (itsVerb !== verb && !implied[`${kind} ${itsVerb}`]?.includes(verb))) return false;
    return names.endsWith('*') ? name.startsWith(names.slice(0, -1)) : name === names;
  });
}

/** Returns the permission needed to read a raw key, or to renew or revoke the lease that it is attached to. */
export function needOfKey(verb: 'read' | 'write', key: string): string {
  if (!key.startsWith('/quorate/')) return `key ${verb} ${key}`;
  const [, , root, namespace, name] = key.split('/');
  if (root === 'config') return `config ${verb} ${namespace}/${name}`;
  return root === 'registry' ? `service ${verb === 'read' ? verb : 'register'} ${namespace}/${name}` : 'admin';
}
