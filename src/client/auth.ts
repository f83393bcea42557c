/** Users, roles and tokens. Grants are text, such as `config read prod/web/*` (docs/operations/security.md). */
import { QuorateError } from '../base/errors.js';
import { newTokenSecret, tokenHash } from '../base/token-secret.js';
import {
  type AuthRole,
  type AuthToken,
  authService,
  type ChangeAuthRequestIn,
  type ChangeAuthResponse,
  type ListAnonymousCallersResponse,
  type ListAuthResponse,
  type WhoAmIResponse,
  type WhoCanResponse,
} from '../wire/proto/gen/quorate.js';
import { list } from './checks.js';
import type { Connection } from './connection.js';
import { secretText } from './credentials.js';
import type { CallOptions } from './options.js';

export interface UserInfo {
  readonly name: string;
  readonly roles: readonly string[];
  readonly hasPassword: boolean;
  /** Whose account it is, where an administrator has said so. */
  readonly person?: string;
}

export interface RoleInfo {
  readonly name: string;
  readonly grants: readonly string[];
}

export interface TokenInfo {
  readonly user: string;
  readonly name: string;
  /** It may do what these allow and its user may, too. */
  readonly grants: readonly string[];
  readonly expiresAt: Date;
}

export interface Caller {
  /** False: users are off, and everybody may do everything. */
  readonly enabled: boolean;
  readonly user: string | undefined;
  /** `password`, `token` or `certificate`. */
  readonly by: string | undefined;
  /** Those of the user, and `anonymous`, which everybody has. */
  readonly roles: readonly RoleInfo[];
  readonly token: TokenInfo | undefined;
}

export interface Allowed {
  readonly enabled: boolean;
  /** Callers without a name, and so everybody. */
  readonly anonymous: boolean;
  /** DNS tells it. */
  readonly dns: boolean;
  readonly users: readonly {
    readonly name: string;
    readonly roles: readonly string[];
    readonly tokens: readonly string[];
  }[];
}

export interface AnonymousCaller {
  readonly address: string;
  readonly protocol: string;
  /** The method or route. */
  readonly call: string;
  readonly count: number;
  readonly lastAt: Date;
}

export interface UserOptions extends CallOptions {
  /** Whose it is; by default the caller's. */
  readonly user?: string | undefined;
}

export interface NewUserOptions extends CallOptions {
  /** Without one it logs in by certificate or token. */
  readonly password?: string | undefined;
  readonly roles?: readonly string[] | undefined;
}

export interface NewTokenOptions extends UserOptions {
  /** By default the documents, services, keys, sessions and metrics of its user. */
  readonly grants?: readonly string[] | undefined;
  /** 90 days unless told. */
  readonly ttlMs?: number | undefined;
}

type Grants = string | readonly string[];

/** `quorate.auth`. Every call fails with a QuorateError. Where nothing else is said it needs the grant `admin`. */
export class AuthClient {
  /** Made by connect(). */
  constructor(private readonly connection: Connection) {}

  /** For everybody. */
  whoAmI(options?: CallOptions): Promise<Caller> {
    return this.connection.unary(procedures.whoAmI, {}, options);
  }

  /** A session for another program, which shows it as a token. This client stays who it is. For everybody. */
  async login(
    user: string,
    password: string,
    options?: CallOptions,
  ): Promise<{ readonly session: string; readonly expiresAt: Date }> {
    const { session, expiresAtMs } = await this.connection.login(user, secretText(password, 'password'), options);
    return withHidden({ session, expiresAt: new Date(expiresAtMs) }, 'session');
  }

  /** Turns users on. This user is made if need be, and gets the password and the role `root`. */
  async enable(user: string, password: string, options?: CallOptions): Promise<void> {
    await this.change({ enable: { user, password: secretText(password, 'password') } }, options);
  }

  /** Turns users off; they are kept. */
  async disable(options?: CallOptions): Promise<void> {
    await this.change({ disable: true }, options);
  }

  async addUser(user: string, options?: NewUserOptions): Promise<void> {
    const password = secretText(options?.password ?? '', 'password');
    await this.change({ addUser: { user, password, roles: list(options?.roles ?? [], 'roles') } }, options);
  }

  /** Ends the user's sessions. An empty password takes it away. Users may set their own. */
  async setPassword(password: string, options?: UserOptions): Promise<void> {
    await this.change({ setPassword: { user: options?.user, password: secretText(password, 'password') } }, options);
  }

  /** With its tokens. */
  async deleteUser(user: string, options?: CallOptions): Promise<void> {
    await this.change({ deleteUser: user }, options);
  }

  /** In the review of a proposal, the accounts of one person count as one. Empty: the person is called like the user. */
  async setPerson(user: string, person: string, options?: CallOptions): Promise<void> {
    await this.change({ setPerson: { user, person } }, options);
  }

  async grantRole(user: string, role: string, options?: CallOptions): Promise<void> {
    await this.change({ grantRole: { user, role } }, options);
  }

  async revokeRole(user: string, role: string, options?: CallOptions): Promise<void> {
    await this.change({ revokeRole: { user, role } }, options);
  }

  async addRole(name: string, grants: Grants = [], options?: CallOptions): Promise<void> {
    await this.change({ addRole: { name, grants: list(grants, 'grants') } }, options);
  }

  async deleteRole(name: string, options?: CallOptions): Promise<void> {
    await this.change({ deleteRole: name }, options);
  }

  async grant(role: string, grants: Grants, options?: CallOptions): Promise<void> {
    await this.change({ addGrants: { name: role, grants: list(grants, 'grants') } }, options);
  }

  async revoke(role: string, grants: Grants, options?: CallOptions): Promise<void> {
    await this.change({ revokeGrants: { name: role, grants: list(grants, 'grants') } }, options);
  }

  /** Users may make their own. The cluster learns only a hash of `secret`, which is not enumerable: logging the result does not show it. */
  async createToken(name: string, options?: NewTokenOptions): Promise<TokenInfo & { readonly secret: string }> {
    const secret = newTokenSecret();
    const { user, grants = [], ttlMs } = options ?? {};
    const addToken = { user, name, sha256: tokenHash(secret), grants: list(grants, 'grants'), ttlMs };
    const token = await this.change({ addToken }, options);
    if (!token)
      throw new QuorateError('TOKEN_NOT_FOUND', 'the token was made, and has ended or was taken back already');
    return withHidden({ ...tokenOf(token), secret }, 'secret');
  }

  /** Users may take back their own. */
  async revokeToken(name: string, options?: UserOptions): Promise<void> {
    await this.change({ revokeToken: { user: options?.user, name } }, options);
  }

  users(options?: CallOptions & { readonly name?: string }): Promise<UserInfo[]> {
    return this.all('users', options?.name, options, ({ users }) =>
      users.map(({ name, roles, hasPassword, person }) => ({ name, roles, hasPassword, ...(person && { person }) })),
    );
  }

  roles(options?: CallOptions & { readonly name?: string }): Promise<RoleInfo[]> {
    return this.all('roles', options?.name, options, ({ roles }) => roles.map(roleOf));
  }

  /** Without `user`: all for an administrator, and their own for others. */
  tokens(options?: UserOptions): Promise<TokenInfo[]> {
    return this.all('tokens', options?.user, options, ({ tokens }) => tokens.map(tokenOf));
  }

  /** Needs `audit`. */
  whoCan(grant: string, options?: CallOptions): Promise<Allowed> {
    return this.connection.unary(procedures.whoCan, { grant }, options);
  }

  /** Who has called one member without a name, during the last day or since it was started. Needs `audit`. @param endpoint one of the client's */
  async anonymousCallers(
    endpoint: string,
    options?: CallOptions,
  ): Promise<{ readonly since: Date; readonly callers: readonly AnonymousCaller[] }> {
    return this.connection.unary(procedures.anonymousCallers, {}, options, this.connection.endpointAt(endpoint));
  }

  private change(change: ChangeAuthRequestIn, options: CallOptions | undefined): Promise<AuthToken | null> {
    return this.connection.unary(procedures.change, { ...change, requestId: this.connection.nextRequestId() }, options);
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

function tokenOf({ user, name, grants, expiresAtMs }: AuthToken): TokenInfo {
  return { user, name, grants, expiresAt: new Date(expiresAtMs) };
}

const procedures = {
  change: { method: authService.change, convert: ({ token }: ChangeAuthResponse) => token },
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
    convert: ({ enabled, anonymous, dns, users }: WhoCanResponse): Allowed => ({
      enabled,
      anonymous,
      dns,
      users: users.map(({ name, roles, tokens }) => ({ name, roles, tokens })),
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
