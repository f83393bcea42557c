/** OpenID Connect issuers as stored in the state machine. */

import type { Principal } from '../../base/ids.js';
import { limits } from '../../base/limits.js';
import { isLoopback } from '../../base/settings/address.js';
import type { Authorship } from './authorship.js';
import type { Claims } from './claims.js';

export const ISSUER_RECORDS = 'issuer/';

/** The public members of a JSON Web Key (RFC 7517), in this order. */
export interface PublicKey {
  readonly kty: string;
  readonly kid?: string;
  readonly alg?: string;
  readonly crv?: string;
  readonly n?: string;
  readonly e?: string;
  readonly x?: string;
  readonly y?: string;
}

export interface GroupMapping {
  readonly group: string;
  readonly role: string;
}

/** The settings that an administrator can change. An empty string or list means that a setting is not used. */
export interface IssuerSettings {
  /** The `aud` claim that a workload's JWT must have. */
  readonly audience: string;
  /** PEM certificates that replace the system's CAs. */
  readonly ca: string;
  /** Whether the keys come from the API server of the Kubernetes cluster that the members run in. */
  readonly inCluster: boolean;
  /** Keys that an administrator has set. Members then fetch none. */
  readonly staticKeys: readonly PublicKey[];
  readonly maxLifetimeMs: number;
  readonly clientId: string;
  /** See server/secrets/client-secrets.ts. */
  readonly encryptedSecret: string;
  readonly scopes: readonly string[];
  /** A claim's name, or a JSON Pointer. */
  readonly groupsClaim: string;
  readonly groupMap: readonly GroupMapping[];
  /** How long a login lasts. 0 or absent means limits.ssoSessionMs. */
  readonly sessionLifetimeMs?: number;
  readonly disableDeviceFlow?: boolean;
}

export interface Issuer extends IssuerSettings {
  /** Never reused, so it tells an issuer from a removed one of the same name. It is not a caller's principal. */
  readonly id: Principal;
  readonly name: string;
  /** The `iss` claim. It never changes, because subjects are unique only within one issuer. */
  readonly url: string;
  /** The last keys that a member fetched. They are replicated, so that members can restart while the issuer is down. */
  readonly fetchedKeys: readonly PublicKey[];
  /** The auth revision of the latest change, including one of the keys. */
  readonly revision: number;
  /** Everyone who has added or changed the issuer since feature level 22. */
  readonly madeBy?: Authorship;
}

export function keysOf({ staticKeys, fetchedKeys }: Issuer): readonly PublicKey[] {
  return staticKeys.length > 0 ? staticKeys : fetchedKeys;
}

/** Whether members find the keys through the issuer's discovery document. */
export function discoversKeys({ staticKeys, inCluster }: IssuerSettings): boolean {
  return staticKeys.length === 0 && !inCluster;
}

/** Whether members may send requests to the URL. Without TLS, anyone on the path could replace an issuer's keys. */
export function isSecureUrl({ protocol, hostname }: URL): boolean {
  return protocol === 'https:' || (protocol === 'http:' && isLoopback(hostname.replace(/^\[|\]$/g, '')));
}

export function sessionLifetimeOf({ sessionLifetimeMs }: IssuerSettings): number {
  return sessionLifetimeMs || limits.ssoSessionMs;
}

/** Returns the roles that a group map gives to a member of these groups, sorted. */
export function rolesOfGroups({ groupMap }: Pick<Issuer, 'groupMap'>, groups: readonly string[]): string[] {
  return [...new Set(groupMap.flatMap(({ group, role }) => (groups.includes(group) ? role : [])))].sort();
}

export function acceptsAudience({ audience }: Pick<Issuer, 'audience'>, { aud }: Claims): boolean {
  return audience !== '' && [aud].flat().includes(audience);
}

export function acceptsLifetime({ maxLifetimeMs }: Pick<Issuer, 'maxLifetimeMs'>, { exp, iat }: Claims, nowMs: number) {
  const issuedAtMs = Math.min(typeof iat === 'number' ? iat * 1_000 : Infinity, nowMs + limits.jwtClockSkewMs);
  const allowanceMs = maxLifetimeMs >= limits.jwtLifetimeMs ? limits.jwtBackdatingMs : 0;
  return Number(exp) * 1_000 - issuedAtMs <= maxLifetimeMs + allowanceMs;
}

/** Explains how an issuer's URL differs from the one that a JWT or discovery document names, without quoting that. */
export function describeUrlMismatch(url: string, named: unknown): string | undefined {
  if (typeof named !== 'string' || named === url) return undefined;
  if (named === `${url}/`) return 'the configured URL lacks the final slash';
  if (`${named}/` === url) return 'the configured URL has an extra final slash';
  if (named.includes('{tenantid}')) return "the configured URL stands for all tenants, and must have your tenant's ID";
  const loosely = (text: string) => text.toLowerCase().replace(/:443(?=\/|$)|\/$/g, '');
  if (loosely(named) === loosely(url)) return 'the configured URL differs in letter case or in the default port';
  const [tenant, other] = [url, named].map(entraTenantOf);
  if (tenant?.includes('.') && other) return "the configured URL has the tenant's domain name instead of its ID";
  if (tenant === undefined || tenant !== other) return undefined;
  return 'the configured URL is for another token version: v1 has sts.windows.net, and v2 login.microsoftonline.com';
}

/** Returns the tenant's ID or name if the URL belongs to Microsoft Entra ID. */
export function entraTenantOf(url: string): string | undefined {
  return /^https:\/\/(?:login\.microsoftonline\.com|sts\.windows\.net)\/([^/]+)/.exec(url)?.[1];
}
