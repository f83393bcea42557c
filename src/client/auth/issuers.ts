/** Manages OpenID Connect issuers (see docs/guides/workload-identity.md). */

import { present } from '../../base/assert.js';
import { QuorateError } from '../../base/errors.js';
import { parseObject } from '../../base/json/json-object.js';
import { limits } from '../../base/limits.js';
import {
  type Issuer as IssuerMessage,
  type IssuerResponse,
  type IssuerSettingsIn,
  issuerService,
  type ListIssuersResponse,
  type TestIssuerRequestIn,
  type TestIssuerResponse,
} from '../../wire/proto/gen/quorate.js';
import type { Connection } from '../connection/connection.js';
import type { CallOptions } from '../options.js';
import { secretText } from './credentials.js';

/** Gives the members of one of the issuer's groups a role. */
export interface GroupMapping {
  readonly group: string;
  readonly role: string;
}

/** The settings of an issuer. It needs an `audience`, a `clientId` or both. An empty value selects the default. */
export interface IssuerOptions {
  /** The `aud` claim that a workload's JWT must have. Choose one that only this cluster uses. */
  readonly audience?: string | undefined;
  /** PEM certificates that replace the system's CAs for requests to the issuer. */
  readonly ca?: string | undefined;
  /** Fetches the keys from the Kubernetes API server, with the member's own service account. */
  readonly inCluster?: boolean | undefined;
  /** A JSON Web Key Set, as text. Members then use these keys and fetch none. */
  readonly jwks?: string | undefined;
  /** The longest lifetime that a workload's JWT may have. Default: one day. */
  readonly maxLifetimeMs?: number | undefined;
  /** The OAuth client for single sign-on. */
  readonly clientId?: string | undefined;
  /** Stored encrypted, which requires a master key. */
  readonly clientSecret?: string | undefined;
  /** The scopes to request. Default: `openid`, `profile` and `email`. */
  readonly scopes?: readonly string[] | undefined;
  /** The claim that lists a person's groups: a name, or a JSON Pointer. Default: `groups`. */
  readonly groupsClaim?: string | undefined;
  readonly groupMap?: readonly GroupMapping[] | undefined;
  /** How long a login lasts, from one minute to one day. Existing sessions keep their expiry. Default: 8 hours. */
  readonly sessionLifetimeMs?: number | undefined;
  /** Rejects logins with the device flow. */
  readonly disableDeviceFlow?: boolean | undefined;
}

/** An issuer's settings, except for its client secret, and its keys. */
export interface Issuer {
  readonly name: string;
  /** The `iss` claim of the issuer's JWTs. */
  readonly url: string;
  readonly audience: string;
  readonly ca: string;
  readonly inCluster: boolean;
  readonly jwks: string;
  readonly maxLifetimeMs: number;
  readonly clientId: string;
  readonly hasClientSecret: boolean;
  readonly scopes: readonly string[];
  readonly groupsClaim: string;
  readonly groupMap: readonly GroupMapping[];
  readonly sessionLifetimeMs: number;
  readonly disableDeviceFlow: boolean;
  /** The keys that JWTs are verified with. */
  readonly keys: readonly { readonly id: string; readonly type: string }[];
  /** Why the responding member's latest attempt to fetch the keys failed. Otherwise empty. */
  readonly error: string;
}

/** Whether a JWT is accepted, and why. */
export interface JwtTest {
  readonly issuer: Issuer;
  /** The JWT's claims, even if it is rejected. */
  readonly claims: Readonly<Record<string, unknown>>;
  /** Why the JWT is rejected. Empty if it is accepted. */
  readonly error: string;
  /** The user and the rule that it is accepted as. */
  readonly user: string;
  readonly rule: string;
  /** Up to 100 of the issuer's rules. `unmet` is the first condition that the claims do not meet, or empty. */
  readonly rules: readonly { readonly user: string; readonly name: string; readonly unmet: string }[];
}

const fieldNames = {
  audience: 'audience',
  ca: 'ca',
  inCluster: 'in_cluster',
  jwks: 'jwks',
  maxLifetimeMs: 'max_lifetime_ms',
  clientId: 'client_id',
  clientSecret: 'client_secret',
  scopes: 'scopes',
  groupsClaim: 'groups_claim',
  groupMap: 'group_map',
  sessionLifetimeMs: 'session_lifetime_ms',
  disableDeviceFlow: 'disable_device_flow',
} satisfies Record<keyof IssuerOptions, string>;

/**
 * Manages the OpenID Connect issuers that the cluster trusts. Available as `quorate.issuers`. It requires the `admin`
 * permission. Methods that take the name of an existing issuer throw ISSUER_NOT_FOUND if there is none.
 */
export class IssuersClient {
  /** @internal Created by `connect()`. */
  constructor(private readonly connection: Connection) {}

  /**
   * Adds an issuer. Members fetch its keys afterward; `test` waits for them.
   * @throws QuorateError ISSUER_EXISTS, NO_MASTER_KEY
   */
  async create(name: string, url: string, settings: IssuerOptions, options?: CallOptions): Promise<Issuer> {
    const request = { name, settings: { ...messageOf(settings), url }, requestId: this.connection.nextRequestId() };
    return this.connection.unary(procedures.create, request, options);
  }

  /** Changes the settings that are not undefined. */
  async update(name: string, change: IssuerOptions, options?: CallOptions): Promise<Issuer> {
    const given = (Object.keys(fieldNames) as (keyof IssuerOptions)[]).filter((field) => change[field] !== undefined);
    const request = { name, settings: messageOf(change), fields: given.map((field) => fieldNames[field]) };
    return this.connection.unary(
      procedures.update,
      { ...request, requestId: this.connection.nextRequestId() },
      options,
    );
  }

  /** Removes an issuer, and invalidates every credential that depends on it. */
  async delete(name: string, options?: CallOptions): Promise<void> {
    await this.connection.unary(procedures.delete, { name, requestId: this.connection.nextRequestId() }, options);
  }

  /** Returns one issuer. */
  async get(name: string, options?: CallOptions): Promise<Issuer> {
    return this.connection.unary(procedures.get, { name }, options);
  }

  /** Returns an issuer's client secret, or an empty string. This is recorded in the audit log. */
  async revealSecret(name: string, options?: CallOptions): Promise<string> {
    return this.connection.unary(procedures.reveal, { name, reveal: true }, options);
  }

  /** Lists the issuers, sorted by name. */
  async list(options?: CallOptions): Promise<Issuer[]> {
    return this.connection.unary(procedures.list, {}, options);
  }

  /**
   * Makes a member fetch the issuer's keys now. A failure is reported in the result's `error`, and not thrown. The time
   * that the issuer has to respond is added to the client's timeout.
   */
  async test(name: string, options?: CallOptions): Promise<Issuer> {
    return one(await this.runTest({ name }, options));
  }

  /** Like `test`, and then checks a workload's JWT as a login would. A rejection is reported in the result. */
  async testJwt(name: string, jwt: string, options?: CallOptions): Promise<JwtTest> {
    if (secretText(jwt, 'jwt') === '') throw new QuorateError('INVALID_FIELD', 'jwt must not be empty');
    const response = await this.runTest({ name, jwt }, options);
    const { claims, error, user, rule, rules } = present(response.jwt, 'the response has a test of the JWT');
    return {
      issuer: one(response),
      claims: parseObject(Buffer.from(claims)) ?? {},
      ...{ error, user, rule },
      rules: rules.map(({ user, name, unmet }) => ({ user, name, unmet })),
    };
  }

  private runTest(request: TestIssuerRequestIn, options: CallOptions | undefined): Promise<TestIssuerResponse> {
    const { connection } = this;
    // Discovery and the key set are two requests.
    const issuerMs = 2 * limits.issuerTimeoutMs;
    const hedgeAfterMs = issuerMs + connection.tuning.hedgeAfterMs;
    const timeoutMs = options?.timeoutMs ?? issuerMs + connection.timeoutMs;
    return connection.unary({ ...procedures.test, hedgeAfterMs }, request, { ...options, timeoutMs });
  }
}

function messageOf({ scopes = [], groupMap = [], ...rest }: IssuerOptions): IssuerSettingsIn {
  return { ...rest, scopes: [...scopes], groupMap: [...groupMap] };
}

function issuerOf({ name, settings, hasClientSecret, keys, error }: IssuerMessage): Issuer {
  const given = present(settings, 'an issuer has settings');
  const { url, audience, ca, inCluster, jwks, maxLifetimeMs, clientId, scopes, groupsClaim } = given;
  return {
    ...{ name, url, audience, ca, inCluster, jwks, maxLifetimeMs, clientId, hasClientSecret, scopes, groupsClaim },
    groupMap: given.groupMap.map(({ group, role }) => ({ group, role })),
    sessionLifetimeMs: given.sessionLifetimeMs || limits.ssoSessionMs,
    disableDeviceFlow: given.disableDeviceFlow,
    keys: keys.map(({ id, type }) => ({ id, type })),
    error,
  };
}

const one = ({ issuer }: IssuerResponse | TestIssuerResponse) =>
  issuerOf(present(issuer, 'the response has an issuer'));

const procedures = {
  create: { method: issuerService.create, convert: one },
  update: { method: issuerService.update, convert: one },
  delete: { method: issuerService.delete, convert: () => undefined },
  get: { method: issuerService.get, convert: one },
  reveal: { method: issuerService.get, convert: ({ clientSecret }: IssuerResponse) => clientSecret },
  list: { method: issuerService.list, convert: ({ issuers }: ListIssuersResponse) => issuers.map(issuerOf) },
  test: { method: issuerService.test, convert: (response: TestIssuerResponse) => response },
};
