import * as z from 'zod';
import { NEVER_MS } from '../../../base/auth/never.js';
import { limits } from '../../../base/limits.js';
import { asTypedGrant, checkTypedGrant, grantText, parseGrant } from '../../../core/model/grant-text.js';
import { missingAccountClaim } from '../../../core/model/known-issuers.js';
import { Permissions } from '../../../core/model/permissions.js';
import { conditionsOf } from '../../../core/model/rule.js';
import { grantsOfToken } from '../../../core/model/token-grants.js';
import { ANONYMOUS_ROLE, ROOT_ROLE } from '../../../core/model/users.js';
import { checkAtMost, checkAuthName, checkIssuerName } from '../../../core/model/validate.js';
import { CommandError } from '../../../terminal/exit-codes.js';
import type { Cluster } from '../cluster.js';
import { sortedSet, texts, withoutDefaults } from '../fields.js';
import type { Outcome, ResourceKind } from '../resource-kind.js';
import { issuerKind } from './issuer.js';
import { roleKind } from './role.js';
import { userKind } from './user.js';

const spec = z.strictObject({
  issuer: z.string().describe('The name of the issuer.'),
  claims: z
    .record(z.string(), z.union([z.string(), z.int(), z.boolean()]))
    .describe('Conditions by claim name or JSON Pointer. A value may end with *.'),
  grants: texts.optional().describe("Default: the user's access to documents, services, keys, sessions and metrics."),
  secrets: z.boolean().optional().describe('Also allows reading the secrets that the user may read.'),
});
type Spec = z.infer<typeof spec>;

interface Rule extends Omit<Spec, 'claims'> {
  readonly claims: Readonly<Record<string, string>>;
  /** A declared rule has no expiry, so a plan shows that it removes this. */
  readonly expires?: string | undefined;
}

export const ruleKind: ResourceKind<Spec, Rule> = {
  kind: 'rule',
  section: 'rules',
  description: 'Workload rules, which map JWTs to users, by USER/NAME.',
  spec,
  checkName: (name) => void partsOf(name),
  list: async (cluster) => (await read(cluster)).map(([name]) => name),
  read,
  desired(_name, { issuer, claims: given, grants = [], secrets }) {
    checkIssuerName(issuer, 'issuer');
    const claims = Object.fromEntries(Object.entries(given).map(([claim, value]) => [claim, String(value)]));
    conditionsOf(claims);
    const stored = storedGrants(grants.map(checkTypedGrant), secrets);
    checkAtMost('grants', stored.join('').length, 'characters', limits.tokenGrantBytes);
    return { issuer, claims, ...shortest(stored) };
  },
  steps({ name: fullName, desired }, { cluster }) {
    const { auth } = cluster.client;
    const { user, name } = partsOf(fullName);
    if (!desired) return [{ phase: 'remove', run: () => auth.revokeToken(name, { user }) }];
    const { issuer, claims, grants, secrets } = desired;
    const run = () => auth.createRule(name, { issuer, claims }, { user, grants, secrets, replace: true });
    return [{ phase: 'finish', run }];
  },
  async *validate(outcome) {
    if (outcome.declared(ruleKind).length + outcome.changes(issuerKind).length === 0) return;
    for (const [name, rule] of await outcome.after(ruleKind)) {
      const problem = await problemOf(name, rule, outcome);
      if (problem) yield { name, message: `rule ${name} ${problem}` };
    }
  },
  describe: (_name, { expires: _expires, ...entry }) =>
    entry.grants ? { ...entry, grants: entry.grants.map(asTypedGrant) } : entry,
};

async function read({ client }: Cluster): Promise<[string, Rule][]> {
  return (await client.auth.tokens()).flatMap(({ user, name, rule, grants, expiresAt }): [string, Rule][] => {
    if (!rule || expiresAt.getTime() <= Date.now()) return [];
    const expires = expiresAt.getTime() === NEVER_MS ? {} : { expires: expiresAt.toISOString() };
    return [[`${user}/${name}`, { ...rule, ...shortest(sortedSet(grants)), ...expires }]];
  });
}

async function problemOf(name: string, rule: Rule, outcome: Outcome): Promise<string | undefined> {
  const issuer = (await outcome.after(issuerKind)).get(rule.issuer);
  if (!issuer) return `needs the issuer ${rule.issuer}, which would not exist`;
  if (!outcome.declared(ruleKind).includes(name)) return undefined;
  if (!issuer.audience) return `needs an audience in the issuer ${rule.issuer}`;
  const claim = missingAccountClaim(issuer.url, conditionsOf(rule.claims));
  if (claim) return `would admit strangers: add a condition that names your account, such as ${claim}`;
  const user = (await outcome.after(userKind)).get(partsOf(name).user);
  if (!user) return 'belongs to a user who would not exist';
  if (!outcome.changes(ruleKind).some((change) => change.name === name)) return undefined;
  const roles = await outcome.after(roleKind);
  const held = [...(user.roles ?? []), ANONYMOUS_ROLE].flatMap((role) =>
    role === ROOT_ROLE ? 'admin' : (roles.get(role)?.grants ?? []),
  );
  const permissions = Permissions.of(held.map(parseGrant), true);
  const excess = rule.grants?.find((grant) => !permissions.allows(parseGrant(grant)));
  return excess && `has the grant "${excess}", which its user would lack`;
}

/** A user's name may contain a slash, but a rule's name cannot. */
export function partsOf(fullName: string): { readonly user: string; readonly name: string } {
  const slash = fullName.lastIndexOf('/');
  if (slash < 0) throw new CommandError('the name must be USER/NAME, such as api/pods');
  return {
    user: checkAuthName(fullName.slice(0, slash), 'user'),
    name: checkAuthName(fullName.slice(slash + 1), 'name'),
  };
}

export function storedGrants(grants: readonly string[], secrets: boolean | undefined): string[] {
  return sortedSet(grantsOfToken(grants.map(parseGrant), secrets === true).map(grantText));
}

/** The cluster stores only the resulting grants. This finds the shortest entry that leads to them. */
function shortest(stored: readonly string[]): Pick<Rule, 'grants' | 'secrets'> {
  const candidates = [
    { grants: [], secrets: false },
    { grants: [], secrets: true },
    { grants: stored.filter((grant) => !grant.startsWith('config secrets ')), secrets: true },
  ];
  const found = candidates.find(
    ({ grants, secrets }) => storedGrants(grants, secrets).join('\n') === stored.join('\n'),
  );
  const isNeeded = !found?.secrets || found.grants.length < stored.length;
  return withoutDefaults(found && isNeeded ? found : { grants: [...stored], secrets: false });
}
