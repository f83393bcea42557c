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
  const said = `qs_${principal}.${untilMs}`;
  return `${said}.${createHmac('sha256', key).update(said).digest('base64url')}`;
}

/** Returns undefined if the text is not a session token or was not signed with this key. */
export function readSession(text: string, key: string | undefined): Session | undefined {
  const said = /^qs_(\d{1,15})\.(\d{1,15})\./.exec(text);
  if (!said || key === undefined) return undefined;
  const session = { principal: Number(said[1]) as Principal, untilMs: Number(said[2]) };
  const [shown, right] = [Buffer.from(text), Buffer.from(signSession(session, key))];
  return shown.length === right.length && timingSafeEqual(shown, right) ? session : undefined;
}
