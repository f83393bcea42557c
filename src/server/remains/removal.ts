/** Decides whether a record is connected to what was taken away. */
import { ANONYMOUS } from '../../base/ids.js';
import type { AuthView } from '../../core/machine/views.js';
import { type Credential, credentialKey } from '../../core/model/authorship.js';
import type { Grant, RequiredPermission } from '../../core/model/grant.js';
import { Permissions } from '../../core/model/permissions.js';

/** See RemainsSubject in proto/quorate/v1/remains.proto. */
export interface Subjects {
  readonly users?: readonly string[];
  /** The revoked tokens. Without a token, an entry stands for the user's password. */
  readonly credentials?: readonly Credential[];
  readonly losers?: readonly string[];
  readonly lostGrants?: readonly Grant[];
  readonly namespaces?: readonly string[];
}

/** A record from below feature level 22 has a user, but does not say which credential was used. */
export interface Author {
  readonly user: string;
  readonly token: string | undefined;
}

export class Removal {
  readonly users: ReadonlySet<string>;
  readonly namespaces: ReadonlySet<string>;
  /** The permissions that at least one user has lost. */
  readonly lost: Permissions;
  private readonly losers: ReadonlySet<string>;
  private readonly credentials: ReadonlySet<string>;
  private readonly credentialUsers: ReadonlySet<string>;
  private hasAdmin: boolean | undefined;

  constructor({ users = [], credentials = [], losers = [], lostGrants = [], namespaces = [] }: Subjects) {
    this.users = new Set(users);
    this.namespaces = new Set(namespaces);
    this.lost = Permissions.of(lostGrants, false);
    this.losers = new Set(losers);
    // What a derived token makes is recorded under its rule, whose name it extends.
    const rules = credentials.map(({ user, token }) => ({ user, token: token.replace(/(?<=.)\/[\da-f]{12}$/, '') }));
    this.credentials = new Set([...credentials, ...rules].map(credentialKey));
    this.credentialUsers = new Set(credentials.map(({ user }) => user));
  }

  get hasAuthors(): boolean {
    return this.users.size + this.credentials.size + this.losers.size > 0;
  }

  get hasLosers(): boolean {
    return this.losers.size > 0;
  }

  /** True if an author may have created other users' tokens. Nothing shows which roles a deleted user had. */
  mayBeCreator(auth: AuthView): boolean {
    this.hasAdmin ??= [...this.credentialUsers].some((user) => permissionsOfUser(auth, user).isAdmin);
    return this.hasAdmin || this.users.size > 0 || this.lost.isAdmin;
  }

  /** True if the author was deleted, or its credential was revoked or may have been. */
  hasEnded({ user, token }: Author): boolean {
    if (this.users.has(user)) return true;
    return token === undefined ? this.credentialUsers.has(user) : this.credentials.has(credentialKey({ user, token }));
  }

  /** @param user empty for anonymous callers */
  isLoser(user: string): boolean {
    return this.losers.has(user) || this.losers.has('');
  }

  hasLost(auth: AuthView, user: string, needs: readonly RequiredPermission[]): boolean {
    if (!this.isLoser(user)) return false;
    const permissions = permissionsOfUser(auth, user);
    return needs.some((each) => this.lost.allows(each) && !permissions.allows(each));
  }

  /** Returns the first author who has ended, or has lost a permission that making the record needed. */
  authorAmong(auth: AuthView, authors: readonly Author[], needs: readonly RequiredPermission[]): Author | undefined {
    return authors.find((each) => this.hasEnded(each) || this.hasLost(auth, each.user, needs));
  }
}

/** @param user empty for anonymous callers */
export function permissionsOfUser(auth: AuthView, user: string): Permissions {
  const principal = user === '' ? ANONYMOUS : auth.users.get(user)?.id;
  return (principal === undefined ? undefined : auth.permissionsOf(principal, 0)) ?? Permissions.none;
}
