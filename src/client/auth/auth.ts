/**
 * Manages users, roles and tokens. Grants are strings such as `config read prod/web/*` (see
 * docs/operations/security.md).
 */

import { isTokenSecret, newTokenSecret, tokenHash } from '../../base/auth/token-secret.js';
import { QuorateError } from '../../base/errors.js';
import {
  type AuthRole,
  type AuthToken,
  authService,
  type ChangeAuthRequestIn,
  type ChangeAuthResponse,
  type ListAnonymousCallersResponse,
  type ListAuthResponse,
  type ListRemainsResponse,
  type WhoAmIResponse,
  type WhoCanResponse,
} from '../../wire/proto/gen/quorate.js';
import { list } from '../checks.js';
import type { Connection } from '../connection/connection.js';
import type { CallOptions } from '../options.js';
import { warnAboutZeros } from '../warnings.js';
import { secretText } from './credentials.js';
import { plainRemains, type Remains, type RemainsSubject, subjectMessage } from './remains.js';

/** A user account. */
export interface UserInfo {
  readonly name: string;
  readonly roles: readonly string[];
  readonly hasPassword: boolean;
  /** True if ZooKeeper clients can log in as this user with SASL. Otherwise absent. */
  readonly hasSaslPassword?: boolean;
  /** The person who owns the account, if an administrator has set one. */
  readonly person?: string;
  /** Set if single sign-on has created the user: the issuer's name. */
  readonly issuer?: string;
  /** The person's `sub` claim at that issuer. */
  readonly sub?: string;
  /** The person's groups that the issuer's group map named at the latest login. */
  readonly groups?: readonly string[];
}

/** A role: a named set of grants. */
export interface RoleInfo {
  readonly name: string;
  /** The role's permissions, such as `config read prod/web/*`. */
  readonly grants: readonly string[];
}

/** An API token, without its secret. */
export interface TokenInfo {
  /** The user who owns the token. */
  readonly user: string;
  readonly name: string;
  /** The token allows an action only if both these grants and its user's roles allow it. */
  readonly grants: readonly string[];
  /** The effective permissions: what both the grants and the user's roles allow now. Empty if not reported. */
  readonly permissions: readonly string[];
  /** For a rule without an expiry, the last day of the year 9999. */
  readonly expiresAt: Date;
  /** True if the token was in use shortly before its expiry, which is still ahead or less than a day ago. */
  readonly expiring: boolean;
  /** Set if this is a workload rule, which has no secret. */
  readonly rule?: WorkloadRule;
  /** Set for a rule. An older rule has a lower number, and decides about a JWT unless a narrower one matches too. */
  readonly ruleOrder?: number;
  /** Set if a workload got this token in exchange for a JWT. */
  readonly derived?: true;
  /** Absent if it was not recorded. */
  readonly createdAt?: Date;
  /** The creator, who is empty if anonymous, and the token that it used, if any. Old tokens have none. */
  readonly createdBy?: { readonly user: string; readonly token?: string };
}

/** Selects the JWTs that authenticate as a user. */
export interface WorkloadRule {
  /** The issuer's name. */
  readonly issuer: string;
  /** Conditions by claim name or JSON Pointer, which must all hold. A value is exact, or a prefix followed by `*`. */
  readonly claims: Readonly<Record<string, string>>;
}

/** The caller's identity, as returned by `auth.whoAmI`. */
export interface Caller {
  /** True if authentication is enabled. Otherwise every client has full access. */
  readonly enabled: boolean;
  /** The user name, or undefined if the caller is anonymous. */
  readonly user: string | undefined;
  /** How the caller authenticated: `password`, `token`, `jwt`, `sso` or `certificate`. */
  readonly by: string | undefined;
  /** The user's roles, plus the `anonymous` role that every caller has. */
  readonly roles: readonly RoleInfo[];
  /** The token that the caller authenticated with, if any. */
  readonly token: TokenInfo | undefined;
}

/** The callers that have a permission, as returned by `auth.whoCan`. */
export interface Allowed {
  /** True if authentication is enabled. Otherwise every client has full access. */
  readonly enabled: boolean;
  /** True if anonymous callers, and therefore everyone, have the permission. */
  readonly anonymous: boolean;
  /** True if the data is also available through DNS. */
  readonly dns: boolean;
  /** The users who have the permission, with the roles and tokens that grant it. */
  readonly users: readonly {
    readonly name: string;
    readonly roles: readonly string[];
    readonly tokens: readonly string[];
  }[];
  /** For `config read`: the callers who lack it, but get the values through layered documents. Absent if there are none. */
  readonly indirectReaders?: readonly {
    /** Empty for anonymous callers, and therefore everyone. */
    readonly user: string;
    /** Up to 20 of those documents, among the ones that you may read. */
    readonly documents: readonly string[];
    /** The number of other documents. */
    readonly more: number;
  }[];
}

/** A client that sent requests without credentials. */
export interface AnonymousCaller {
  readonly address: string;
  readonly protocol: string;
  /** The gRPC method or HTTP route. */
  readonly call: string;
  /** The number of requests since the client was last idle for 24 hours. */
  readonly count: number;
  /** The time of the latest request. */
  readonly lastAt: Date;
}

/** Options for methods that act on the caller or on another user. */
export interface UserOptions extends CallOptions {
  /** The user to act on. Defaults to the caller. */
  readonly user?: string | undefined;
}

/** Options for `auth.addUser`. */
export interface NewUserOptions extends CallOptions {
  /** Without a password, the user can authenticate only with a certificate or a token. */
  readonly password?: string | undefined;
  /** The user's initial roles. */
  readonly roles?: readonly string[] | undefined;
}

/** Options for `auth.createToken`. */
export interface NewTokenOptions extends UserOptions {
  /** The token's grants. Defaults to its user's permissions for documents, services, keys, sessions and metrics. */
  readonly grants?: readonly string[] | undefined;
  /** The token's lifetime in milliseconds. Default: 90 days. */
  readonly ttlMs?: number | undefined;
  /** Also lets the token read secrets, among the documents that it may read, as far as its user may. */
  readonly secrets?: boolean | undefined;
}

/** Options for `auth.createRule`. */
export interface NewRuleOptions extends NewTokenOptions {
  /** The rule's lifetime in milliseconds. Default: no expiry. */
  readonly ttlMs?: number | undefined;
  /** Replaces the user's rule of the same name, if there is one. */
  readonly replace?: boolean | undefined;
}

/** Options for `auth.exchangeJwt`. */
export interface ExchangeOptions extends CallOptions {
  /** The secret from an earlier exchange, whose token is then extended or created again. Default: a new secret. */
  readonly secret?: string | undefined;
  /** How long the token lasts from now, in milliseconds. Default and maximum: one hour. */
  readonly ttlMs?: number | undefined;
}

type Grants = string | readonly string[];

/**
 * Manages users, roles and tokens. Available as `quorate.auth`. Methods reject with a `QuorateError` and require the
 * `admin` permission unless stated otherwise.
 */
export class AuthClient {
  /** @internal Set if the latest change has ended this client's own credential, so that it cannot call `remains`. */
  ownRemains: Remains | undefined;

  /** @internal Created by `connect()`. */
  constructor(private readonly connection: Connection) {}

  /** Returns the caller's identity and roles. Requires no permission. */
  whoAmI(options?: CallOptions): Promise<Caller> {
    return this.connection.unary(procedures.whoAmI, {}, options);
  }

  /**
   * Creates a session that another program can use as a token. This client's own identity does not change. Requires no
   * permission.
   */
  async login(
    user: string,
    password: string,
    options?: CallOptions,
  ): Promise<{ readonly session: string; readonly expiresAt: Date }> {
    const { session, expiresAtMs } = await this.connection.login(user, secretText(password, 'password'), options);
    return withHidden({ session, expiresAt: new Date(expiresAtMs) }, 'session');
  }

  /** Enables authentication. Creates the user if necessary, sets the password and grants the `root` role. */
  async enable(user: string, password: string, options?: CallOptions): Promise<void> {
    await this.change({ enable: { user, password: secretText(password, 'password') } }, options);
  }

  /** Disables authentication. Users are kept. */
  async disable(options?: CallOptions): Promise<void> {
    await this.change({ disable: true }, options);
  }

  /**
   * Replaces the key that signs sessions. All sessions and their streams end, including the caller's. Tokens, JWTs and
   * certificates keep working, and a client that has a password logs in again.
   */
  async rotateSessionKey(options?: CallOptions): Promise<void> {
    await this.change({ rotateSessionKey: true }, options);
  }

  /** Creates a user. */
  async addUser(user: string, options?: NewUserOptions): Promise<void> {
    const password = secretText(options?.password ?? '', 'password');
    await this.change({ addUser: { user, password, roles: list(options?.roles ?? [], 'roles') } }, options);
  }

  /**
   * Sets a password and ends the user's sessions. An empty password disables password login. Users may set their own
   * password.
   */
  async setPassword(password: string, options?: UserOptions): Promise<void> {
    await this.change({ setPassword: { user: options?.user, password: secretText(password, 'password') } }, options);
  }

  /**
   * Sets the password for SASL logins of ZooKeeper clients, and closes the connections that used the previous one. It
   * must differ from the login password. An empty password removes it.
   * @throws QuorateError NO_MASTER_KEY
   */
  async setSaslPassword(user: string, password: string, options?: CallOptions): Promise<void> {
    await this.change({ setSaslPassword: { user, password: secretText(password, 'password') } }, options);
  }

  /** Deletes a user and the user's tokens. */
  async deleteUser(user: string, options?: CallOptions): Promise<void> {
    await this.change({ deleteUser: user }, options);
  }

  /**
   * Assigns an account to a person. When proposals are reviewed, all accounts of one person count as one. If `person`
   * is empty, the user name identifies the person.
   */
  async setPerson(user: string, person: string, options?: CallOptions): Promise<void> {
    await this.change({ setPerson: { user, person } }, options);
  }

  /** Assigns a role to a user. */
  async grantRole(user: string, role: string, options?: CallOptions): Promise<void> {
    await this.change({ grantRole: { user, role } }, options);
  }

  /** Removes a role from a user. */
  async revokeRole(user: string, role: string, options?: CallOptions): Promise<void> {
    await this.change({ revokeRole: { user, role } }, options);
  }

  /** Creates a role with the given grants. */
  async addRole(name: string, grants: Grants = [], options?: CallOptions): Promise<void> {
    await this.change({ addRole: { name, grants: list(grants, 'grants') } }, options);
  }

  /** Deletes a role. */
  async deleteRole(name: string, options?: CallOptions): Promise<void> {
    await this.change({ deleteRole: name }, options);
  }

  /** Adds grants to a role. */
  async grant(role: string, grants: Grants, options?: CallOptions): Promise<void> {
    await this.change({ addGrants: { name: role, grants: list(grants, 'grants') } }, options);
  }

  /** Removes grants from a role. */
  async revoke(role: string, grants: Grants, options?: CallOptions): Promise<void> {
    await this.change({ revokeGrants: { name: role, grants: list(grants, 'grants') } }, options);
  }

  /**
   * Creates a token. Users may create their own tokens. The cluster receives only a hash of `secret`. The `secret`
   * property is not enumerable, so logging the result does not reveal it.
   */
  async createToken(name: string, options?: NewTokenOptions): Promise<TokenInfo & { readonly secret: string }> {
    const secret = newTokenSecret();
    const { user, grants = [], ttlMs, secrets } = options ?? {};
    warnAboutZeros(this.connection.log, ["a token's ttlMs", ttlMs, '90 days']);
    const addToken = { user, name, sha256: tokenHash(secret), grants: list(grants, 'grants'), ttlMs, secrets };
    return withHidden({ ...created(await this.change({ addToken }, options)), secret }, 'secret');
  }

  /**
   * Creates a workload rule: a token without a secret, which JWTs with matching claims authenticate as. `tokens` lists
   * it and `revokeToken` removes it.
   * @throws QuorateError ISSUER_NOT_FOUND, TOKEN_EXISTS
   */
  async createRule(name: string, rule: WorkloadRule, options?: NewRuleOptions): Promise<TokenInfo> {
    const { user, grants = [], ttlMs, secrets, replace } = options ?? {};
    warnAboutZeros(this.connection.log, ["a rule's ttlMs", ttlMs, 'no expiry']);
    const addToken = { user, name, rule, grants: list(grants, 'grants'), ttlMs, secrets, replace };
    return created(await this.change({ addToken }, options));
  }

  /**
   * Returns an ordinary token with the permissions of this client's JWT, for a program that reads its credential only
   * once. Call it again with the same `secret` before the token expires. Requires a JWT, and no permission.
   */
  async exchangeJwt(options?: ExchangeOptions): Promise<TokenInfo & { readonly secret: string }> {
    const secret = secretText(options?.secret ?? newTokenSecret(), 'secret');
    if (!isTokenSecret(secret)) throw new QuorateError('INVALID_FIELD', 'secret must come from an earlier exchange');
    warnAboutZeros(this.connection.log, ["an exchanged token's ttlMs", options?.ttlMs, 'one hour']);
    const request = { sha256: tokenHash(secret), ttlMs: options?.ttlMs };
    const token = await this.connection.unary(procedures.exchangeJwt, request, options);
    return withHidden({ ...created(token), secret }, 'secret');
  }

  /** Revokes a token. Users may revoke their own tokens. */
  async revokeToken(name: string, options?: UserOptions): Promise<void> {
    await this.change({ revokeToken: { user: options?.user, name } }, options);
  }

  /** Lists all users, or only the user with the given `name`. */
  users(options?: CallOptions & { readonly name?: string | undefined }): Promise<UserInfo[]> {
    return this.all('users', options?.name, options, ({ users }) =>
      users.map(({ name, roles, hasPassword, hasSaslPassword, person, issuer, sub, groups }) => ({
        name,
        roles,
        hasPassword,
        ...(hasSaslPassword && { hasSaslPassword }),
        ...(person && { person }),
        ...(issuer && { issuer, sub, groups }),
      })),
    );
  }

  /** Lists all roles, or only the role with the given `name`. */
  roles(options?: CallOptions & { readonly name?: string | undefined }): Promise<RoleInfo[]> {
    return this.all('roles', options?.name, options, ({ roles }) => roles.map(roleOf));
  }

  /** Lists tokens. Without `user`, administrators get all tokens and other users get their own. */
  tokens(options?: UserOptions): Promise<TokenInfo[]> {
    return this.all('tokens', options?.user, options, ({ tokens }) => tokens.map(tokenOf));
  }

  /** Lists the users who have a permission. Requires the `audit` permission. */
  whoCan(grant: string, options?: CallOptions): Promise<Allowed> {
    return this.connection.unary(procedures.whoCan, { grant }, options);
  }

  /**
   * Lists the records that outlast a deleted user, a changed password, a revoked token, lost permissions or a removed
   * namespace. Users may ask about their own password and tokens.
   */
  remains(subjects: readonly RemainsSubject[], options?: CallOptions): Promise<Remains> {
    return this.connection.unary(procedures.remains, { subjects: subjects.map(subjectMessage) }, options);
  }

  /**
   * Lists the anonymous clients that called one member in the last 24 hours, or since the member started. Requires the
   * `audit` permission.
   * @param endpoint One of the client's endpoints.
   */
  async anonymousCallers(
    endpoint: string,
    options?: CallOptions,
  ): Promise<{ readonly since: Date; readonly callers: readonly AnonymousCaller[] }> {
    return this.connection.unary(procedures.anonymousCallers, {}, options, this.connection.endpointAt(endpoint));
  }

  private async change(change: ChangeAuthRequestIn, options: CallOptions | undefined): Promise<AuthToken | null> {
    const request = { ...change, requestId: this.connection.nextRequestId() };
    const { token, remains } = await this.connection.unary(procedures.change, request, options);
    this.ownRemains = remains ? plainRemains(remains) : undefined;
    return token;
  }

  private async all<Item>(
    kind: string,
    name: string | undefined,
    options: CallOptions | undefined,
    itemsOf: (page: ListAuthResponse) => Item[],
  ): Promise<Item[]> {
    const pages: Item[][] = [];
    let pageToken = '';
    do {
      const page = await this.connection.unary(procedures.list, { kind, name, pageToken }, options);
      pages.push(itemsOf(page));
      pageToken = page.nextPageToken;
    } while (pageToken !== '');
    return pages.flat();
  }
}

function withHidden<T extends object>(result: T, field: keyof T): T {
  return Object.defineProperty(result, field, { enumerable: false });
}

function roleOf({ name, grants }: AuthRole): RoleInfo {
  return { name, grants };
}

function tokenOf(token: AuthToken): TokenInfo {
  const { user, name, grants, permissions, expiresAtMs, expiring, rule, ruleOrder, derived, createdAtMs, createdBy } =
    token;
  return {
    user,
    name,
    grants,
    permissions,
    expiresAt: new Date(expiresAtMs),
    expiring,
    ...(rule && { rule: { issuer: rule.issuer, claims: { ...rule.claims } } }),
    ...(ruleOrder > 0 && { ruleOrder }),
    ...(derived && { derived }),
    ...(createdAtMs > 0 && { createdAt: new Date(createdAtMs) }),
    ...(createdBy && { createdBy: { user: createdBy.user, ...(createdBy.token && { token: createdBy.token }) } }),
  };
}

function created(token: AuthToken | null): TokenInfo {
  if (token) return tokenOf(token);
  throw new QuorateError('TOKEN_NOT_FOUND', 'the token was created but has already expired or been revoked');
}

const procedures = {
  change: { method: authService.change, convert: (response: ChangeAuthResponse) => response },
  remains: { method: authService.listRemains, convert: ({ remains }: ListRemainsResponse) => plainRemains(remains) },
  exchangeJwt: { method: authService.exchangeJwt, convert: ({ token }: ChangeAuthResponse) => token },
  list: { method: authService.list, convert: (page: ListAuthResponse) => page },
  whoAmI: {
    method: authService.whoAmI,
    convert: ({ enabled, user, by, roles, token }: WhoAmIResponse): Caller => ({
      enabled,
      user: user || undefined,
      by: by || undefined,
      roles: roles.map(roleOf),
      token: token ? tokenOf(token) : undefined,
    }),
  },
  whoCan: {
    method: authService.whoCan,
    convert: ({ enabled, anonymous, dns, users, indirectReaders }: WhoCanResponse): Allowed => ({
      enabled,
      anonymous,
      dns,
      users: users.map(({ name, roles, tokens }) => ({ name, roles, tokens })),
      ...(indirectReaders.length > 0 && {
        indirectReaders: indirectReaders.map(({ user, documents, more }) => ({ user, documents, more })),
      }),
    }),
  },
  anonymousCallers: {
    method: authService.listAnonymousCallers,
    convert: ({ sinceMs, callers }: ListAnonymousCallersResponse) => ({
      since: new Date(sinceMs),
      callers: callers.map(({ address, protocol, call, count, lastAtMs }) => ({
        address,
        protocol,
        call,
        count,
        lastAt: new Date(lastAtMs),
      })),
    }),
  },
};
