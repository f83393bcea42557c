/** Credentials that are in use and expire soon, or have expired. */
import { formatInstant } from '../text/instant.js';
import type { Occurrence } from './condition.js';

export interface CredentialUse {
  /** The client's IP address. */
  readonly from: string;
  readonly atMs: number;
}

export interface TokenFacts {
  readonly user: string;
  readonly name: string;
  readonly expiresAtMs: number;
  /** The latest request that was denied because the token has expired. */
  readonly denied?: CredentialUse | undefined;
}

export interface ClientCertificateFacts {
  readonly name: string;
  readonly expiresAtMs: number;
  readonly used: CredentialUse;
}

/** The credentials that only the member to which they were presented knows of. */
export interface SeenCredentials {
  readonly deniedTokens: readonly TokenFacts[];
  readonly clientCertificates: readonly ClientCertificateFacts[];
}

export function expiringTokens(tokens: readonly TokenFacts[], nowMs: number): Occurrence[] {
  return tokens.map(({ user, name, expiresAtMs, denied }) => {
    const at = formatInstant(expiresAtMs);
    const [title, state] = denied
      ? ['has expired, and is still in use', `expired ${at} and is still in use: denied ${useText(denied)}`]
      : expiresAtMs > nowMs
        ? ['expires soon', `is in use and expires ${at}`]
        : ['has expired', `was in use and expired ${at}`];
    return {
      subject: `${user}/${name}`,
      title: `Token ${name} of ${user} ${title}`,
      message: `token ${name} of ${user} ${state}`,
      remedy: 'give its programs a new token ("quorate token create"), then revoke this one ("quorate token revoke")',
      untilMs: expiresAtMs,
    };
  });
}

export function expiringClientCertificates(all: readonly ClientCertificateFacts[], nowMs: number): Occurrence[] {
  return all.map(({ name, expiresAtMs, used }) => {
    const at = formatInstant(expiresAtMs);
    const [title, state] =
      expiresAtMs > nowMs
        ? ['expires soon', `is in use and expires ${at}`]
        : ['has expired, and is still in use', `expired ${at} and is still in use`];
    return {
      subject: name,
      title: `The client certificate of ${name} ${title}`,
      message: `the client certificate of ${name} ${state}: last seen ${useText(used)}`,
      remedy: 'renew it with "quorate certs client NAME", and restart its programs or let them reconnect',
      untilMs: expiresAtMs,
    };
  });
}

function useText({ from, atMs }: CredentialUse): string {
  return `from ${from} at ${formatInstant(atMs)}`;
}
