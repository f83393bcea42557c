/**
 * Session tokens of the form `qs_PRINCIPAL.EXPIRY.NONCE.SIGNATURE`. Any member can verify one without storing it, so
 * logging in needs no quorum. Tokens from before feature level 14 have no nonce. Those of a single sign-on start with
 * `qs_sso_`, so that even a member that does not know the user yet ends their streams at the expiry.
 */

import { createHmac, randomBytes, timingSafeEqual } from 'node:crypto';
import type { Principal } from '../../base/ids.js';
import type { LoginSession } from '../../core/machine/auth/ended-sessions.js';
import type { Workload } from './workload.js';

/** A verified password, token, JWT or login session. */
export interface Session {
  readonly principal: Principal;
  /** Expiry as Unix time in milliseconds. */
  readonly untilMs: number;
  /** Set for a login session, which a logout can end. */
  readonly login?: LoginSession | undefined;
  /** True if streams and connections end at `untilMs`, instead of outlasting it. */
  readonly endsStreams?: boolean | undefined;
  /** Set for a JWT. */
  readonly workload?: Workload | undefined;
}

export function newSigningKey(): string {
  return randomBytes(32).toString('base64url');
}

export function signSession({ principal, untilMs, endsStreams }: Session, key: string): string {
  const prefix = endsStreams ? 'qs_sso_' : 'qs_';
  // Distinguishes the sessions that one user starts in the same millisecond.
  const nonce = randomBytes(6).toString('base64url');
  return signed(`${prefix}${principal}.${untilMs}.${nonce}`, key);
}

/** Returns undefined if the text is not a session token or was not signed with this key. */
export function readSession(text: string, key: string | undefined): Session | undefined {
  const [id, sso, principal, untilMs] = /^qs_(sso_)?(\d{1,15})\.(\d{1,15})(?:\.[\w-]{8})?(?=\.)/.exec(text) ?? [];
  if (id === undefined || key === undefined) return undefined;
  const [actual, expected] = [Buffer.from(text), Buffer.from(signed(id, key))];
  if (actual.length !== expected.length || !timingSafeEqual(actual, expected)) return undefined;
  const session = { principal: Number(principal) as Principal, untilMs: Number(untilMs) };
  return { ...session, login: { id, ...session }, ...(sso && { endsStreams: true }) };
}

function signed(payload: string, key: string): string {
  return `${payload}.${createHmac('sha256', key).update(payload).digest('base64url')}`;
}
