/** Reads a cluster's users, roles, issuers and rules for core/model/access.ts, and warns about changes to them. */
import type { Issuer, QuorateClient, RemainsSubject, UserInfo, WorkloadRule } from '../../client/index.js';
import { AccessChange, type AccessIssuer, type AccessState, type AccessUser } from '../../core/model/access.js';
import { parseGrant } from '../../core/model/grant-text.js';
import { mayAdmitStrangers, missingAccountClaim } from '../../core/model/known-issuers.js';
import type { Rule } from '../../core/model/rule.js';
import { counted, escapeControls } from '../output/table.js';
import type { Session } from '../session.js';

const shownLosses = 20;

/** Needs the `admin` permission. */
export async function readAccess({ auth, issuers: issuersClient }: QuorateClient): Promise<AccessState> {
  const [users, roles, tokens, issuers] = await Promise.all([
    auth.users(),
    auth.roles(),
    auth.tokens(),
    issuersClient.list(),
  ]);
  return {
    users: new Map(users.map((user) => [user.name, accessUser(user)])),
    roles: new Map(roles.map(({ name, grants }) => [name, grants.map(parseGrant)])),
    issuers: new Map(issuers.map((issuer) => [issuer.name, accessIssuer(issuer)])),
    tokens: tokens
      .filter(({ derived, expiresAt }) => !derived && expiresAt.getTime() > Date.now())
      .sort((a, b) => (a.ruleOrder ?? 0) - (b.ruleOrder ?? 0))
      .map(({ user, name, grants, rule }) => ({
        user,
        name,
        grants: grants.map(parseGrant),
        rule: rule && ruleOf(rule),
      })),
  };
}

/**
 * Makes a change, and then reports who has lost access through it.
 * @returns its result, and what it has taken away, which is undefined if that is unknown
 */
export async function reportingLosses<T>(
  { client, writeError }: Session,
  change: () => Promise<T>,
): Promise<{ readonly result: T; readonly subjects: RemainsSubject[] | undefined }> {
  // If the caller may not read this, the change fails too, with the better error.
  const before = await readAccess(client).catch(() => undefined);
  const result = await change();
  const after = before && (await readAccess(client).catch(() => undefined));
  if (!before || !after) {
    writeError('warning: cannot check who has lost access');
    return { result, subjects: undefined };
  }
  const accessChange = new AccessChange(before, after, Date.now());
  const losses = accessChange.losses();
  for (const loss of losses.slice(0, shownLosses)) writeError(escapeControls(`warning: access lost by ${loss}`));
  if (losses.length > shownLosses)
    writeError(`warning: ${counted(losses.length - shownLosses, 'more principal')} lost access`);
  const access = accessChange.lostByUsers();
  return { result, subjects: [...(access.users.length > 0 ? [{ access }] : []), ...removedRules(before, after)] };
}

function removedRules(before: AccessState, after: AccessState): RemainsSubject[] {
  const removed = before.tokens.filter(({ rule }) => rule && !after.issuers.has(rule.issuer));
  return removed.map(({ user, name }) => ({ token: { user, name } }));
}

/** Returns why a rule admits strangers, or may do so. */
export function strangerWarning(issuer: Pick<Issuer, 'url' | 'inCluster'>, rule: WorkloadRule): string | undefined {
  const { conditions } = ruleOf(rule);
  const claim = missingAccountClaim(issuer.url, conditions);
  if (claim) return `admits strangers: add a condition that names your account, such as ${claim}`;
  if (!mayAdmitStrangers(issuer, conditions)) return undefined;
  return `may admit strangers: if other organizations use ${issuer.url}, make sure that a condition names your account`;
}

export function ruleOf({ issuer, claims }: WorkloadRule): Rule {
  const entries = Object.entries(claims).sort(([a], [b]) => (a < b ? -1 : 1));
  return { issuer, conditions: entries.map(([claim, value]) => ({ claim, value })) };
}

export function accessIssuer(issuer: Omit<AccessIssuer, 'staticKeys'> & Pick<Issuer, 'jwks'>): AccessIssuer {
  const { keys = [] } = JSON.parse(issuer.jwks || '{}') as { keys?: AccessIssuer['staticKeys'] };
  return { ...issuer, staticKeys: keys };
}

function accessUser({ roles, hasPassword, issuer, groups = [] }: UserInfo): AccessUser {
  return issuer ? { roles, hasPassword, sso: { issuer, groups } } : { roles, hasPassword };
}
