/** Authorization of commands at apply time. */
import type { Principal } from '../../../base/ids.js';
import { type Command, missingForCommand } from '../commands/all.js';
import type { Parts } from '../parts.js';
import type { ErrorResult } from '../types.js';
import type { AuthView } from '../views.js';
import { denied, invalidToken } from './errors.js';

/** Returns the error to respond with, or undefined if the caller is authorized. */
export function authorize(
  parts: Parts,
  command: Command,
  principal: Principal,
  wallMs: number,
): ErrorResult | undefined {
  const { auth } = parts;
  if (!auth.enabled) return undefined;
  const permissions = auth.permissionsOf(principal, wallMs);
  if (!permissions) return invalidToken;
  const missing = permissions.isAdmin ? undefined : missingForCommand(permissions, command, parts, principal);
  return missing && denied(parts, principal, missing);
}

/**
 * Scopes a request id or bulk stream name to its user, so that one user can neither read another user's cached response
 * nor suppress their request.
 */
export function scopeToUser(auth: AuthView, principal: Principal, name: string): string {
  const user = auth.holderOf(principal)?.user.id;
  if (user !== undefined) return `${user}:${name}`;
  return auth.enabled && /^\d*:/.test(name) ? `:${name}` : name;
}

/**
 * Returns the user ID in a name from scopeToUser, or '' for an anonymous caller. While authentication is disabled, a
 * caller can imitate the prefix.
 */
export function userOfScoped(name: string): string {
  return /^\d+(?=:)/.exec(name)?.[0] ?? '';
}
