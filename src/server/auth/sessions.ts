/**
 * Stateless session tokens of the form `qs_PRINCIPAL.EXPIRY.SIGNATURE`. Any member can verify one without storing it.
 */
import { createHmac, randomBytes, timingSafeEqual } from 'node:crypto';
import type { Principal } from '../../base/ids.js';

export interface Session {
  readonly principal: Principal;
  /** Expiry as Unix time in milliseconds. */
  readonly untilMs: number;
}

export function newSigningKey(): string {
  return randomBytes(32).toString('base64url');
}

export function signSession({ principal, untilMs }: Session, key: string): string {
  const payload = `qs_${principal}.${untilMs}`;
  return `${payload}.${createHmac('sha256', key).update(payload).digest('base64url')}`;
}

/** Returns undefined if the text is not a session token or was not signed with this key. */
export function readSession(text: string, key: string | undefined): Session | undefined {
  const match = /^qs_(\d{1,15})\.(\d{1,15})\./.exec(text);
  if (!match || key === undefined) return undefined;
  const session = { principal: Number(match[1]) as Principal, untilMs: Number(match[2]) };
  const [actual, expected] = [Buffer.from(text), Buffer.from(signSession(session, key))];
  return actual.length === expected.length && timingSafeEqual(actual, expected) ? session : undefined;
}
