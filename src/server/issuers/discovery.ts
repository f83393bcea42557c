/**
 * OpenID Connect discovery. The protocol has many rules that matter for security, so we use openid-client, a certified
 * implementation. Import this module on first use.
 */
import { allowInsecureRequests, customFetch, discovery, type ServerMetadata } from 'openid-client';
import { isObject } from '../../base/json/json-object.js';
import { describeUrlMismatch, entraTenantOf, type Issuer, keysOf } from '../../core/model/issuer.js';
import { PERSONAL_TENANT } from '../../core/model/known-issuers.js';
import { IssuerError, issuerErrorIn } from '../../validation/issuer-error.js';
import type { IssuerRequests } from './requests.js';

/**
 * Reads the issuer's discovery document.
 * @throws IssuerError
 */
export async function discover(issuer: Issuer, requests: IssuerRequests): Promise<ServerMetadata> {
  try {
    // openid-client requires a client ID, although it sends none for discovery.
    const configuration = await discovery(new URL(issuer.url), 'none', undefined, undefined, {
      [customFetch]: requests.fetchFor(issuer),
      // IssuerRequests allows plain HTTP only on the loopback interface.
      execute: issuer.url.startsWith('http:') ? [allowInsecureRequests] : [],
    });
    const metadata = configuration.serverMetadata();
    // openid-client normalizes both URLs, and accepts any issuer from Microsoft's hosts.
    if (!isSameIssuer(issuer, metadata.issuer)) throw new IssuerError(mismatch(issuer, metadata.issuer));
    return metadata;
  } catch (thrown) {
    throw new IssuerError(`discovery failed: ${issuerErrorIn(thrown)?.message ?? problemOf(issuer, thrown)}`);
  }
}

/**
 * Version 0.4.0 accepted an inexact URL, so an issuer that has keys may have another name for the same tenant. A new issuer
 * discovers no keys until its URL is exact. ID tokens must still name the document's issuer exactly.
 */
function isSameIssuer(issuer: Issuer, named: string): boolean {
  if (named === issuer.url) return true;
  if (keysOf(issuer).length === 0) return false;
  const [url, other] = [new URL(issuer.url), new URL(named)];
  if (url.href === other.href) return true;
  // Azure AD B2C has a host for each tenant, and its documents omit the policy from the path.
  if (url.hostname.endsWith('.b2clogin.com')) return url.origin === other.origin;
  const [tenant, id] = [url, other].map(({ href }) => entraTenantOf(href)?.toLowerCase());
  if (!tenant || !id || !/^[\da-f-]{36}$/.test(id) || id === PERSONAL_TENANT) return false;
  // Entra ID also serves a tenant's document under its domain names.
  return tenant === id || tenant.includes('.');
}

function problemOf(issuer: Issuer, thrown: unknown): string {
  if (!(thrown instanceof Error)) return 'unknown error';
  const { cause } = thrown;
  if (cause instanceof Response && cause.status !== 200) return `the issuer returned HTTP ${cause.status}`;
  if ('code' in thrown && thrown.code === 'OAUTH_JSON_ATTRIBUTE_COMPARISON_FAILED')
    return mismatch(issuer, isObject(cause) && isObject(cause.body) && cause.body.issuer);
  return 'the response is not an OpenID Connect discovery document';
}

function mismatch({ url }: Issuer, named: unknown): string {
  const hint = describeUrlMismatch(url, named) ?? 'the URL must equal its "issuer" field';
  return `the document names another issuer: ${hint}; add the issuer again with the exact URL`;
}
