/**
 * Works out what a principal may do under a set of users, roles, issuers and rules, and who loses access between two such
 * sets. Members, `quorate plan` and the commands that change access all use it.
 */
import type { Claims } from './claims.js';
import { effectiveGrants } from './effective-grants.js';
import type { Grant } from './grant.js';
import { parseGrant } from './grant-text.js';
import { acceptsAudience, acceptsLifetime, type Issuer, rolesOfGroups } from './issuer.js';
import { Permissions } from './permissions.js';
import { conditionText, covers, decidingRule, isNarrower, type Rule, unmetCondition } from './rule.js';
import { ANONYMOUS_ROLE, DNS_ROLE, ROOT_ROLE, type SsoAccount, type Token } from './users.js';

export interface AccessState {
  readonly users: ReadonlyMap<string, AccessUser>;
  readonly roles: Pick<ReadonlyMap<string, readonly Grant[]>, 'get'>;
  readonly issuers: ReadonlyMap<string, AccessIssuer>;
  /** Tokens and rules, oldest first. */
  readonly tokens: readonly AccessToken[];
}

export interface AccessUser {
  /** Ignored for a user of single sign-on, whose roles follow from the group map. */
  readonly roles: readonly string[];
  readonly hasPassword: boolean;
  readonly sso?: Pick<SsoAccount, 'issuer' | 'groups'> | undefined;
}

export interface AccessIssuer extends Pick<Issuer, 'url' | 'audience' | 'maxLifetimeMs' | 'clientId' | 'groupMap'> {
  readonly staticKeys: readonly { readonly kid?: string }[];
}

export type AccessToken = Pick<Token, 'user' | 'name' | 'grants' | 'rule'>;

/** A principal, or a class of principals. */
export type Accessor =
  | { readonly kind: 'role'; readonly role: typeof ANONYMOUS_ROLE | typeof DNS_ROLE }
  | { readonly kind: 'user'; readonly user: string; readonly needsPassword?: boolean }
  | { readonly kind: 'group'; readonly issuer: string; readonly group: string }
  /** A token that was derived from a JWT has the name of its rule. */
  | { readonly kind: 'token'; readonly user: string; readonly name: string }
  /** All JWTs that meet these conditions. */
  | { readonly kind: 'workloads'; readonly rule: Rule }
  | { readonly kind: 'jwt'; readonly issuer: string; readonly claims: Claims; readonly kid: unknown };

/** The roles of a principal, and the grants of the token that limits them. */
interface Entitlement {
  readonly roles: readonly string[];
  readonly limit?: readonly Grant[];
}

export class AccessChange {
  private readonly cache = new Map<string, readonly string[]>();

  constructor(
    private readonly before: AccessState,
    private readonly after: AccessState,
    private readonly nowMs: number,
  ) {}

  /** Whether the caller loses the `admin` permission, and with it the means to undo the change. */
  locksOut(caller: Accessor): boolean {
    const isAdmin = (state: AccessState) => permissionsOf(state, this.entitlementOf(caller, state)).isAdmin;
    return isAdmin(this.before) && !isAdmin(this.after);
  }

  /** Describes each loss of access in one line. */
  losses(): string[] {
    const lines = this.accessors().flatMap((accessor) => {
      const [had, has] = [this.entitlementOf(accessor, this.before), this.entitlementOf(accessor, this.after)];
      const lost = had ? this.lostGrants(had, has) : [];
      if (lost.length === 0) return [];
      return `${this.nameOf(accessor)}: ${has ? lost.join(', ') : 'all access'}`;
    });
    return [...new Set(lines)];
  }

  /** Returns the users who lose a permission, and those permissions. An empty name stands for the anonymous role. */
  lostByUsers(): { users: string[]; grants: string[] } {
    const [users, grants] = [[] as string[], new Set<string>()];
    for (const user of ['', ...this.before.users.keys()]) {
      const accessor: Accessor = user ? { kind: 'user', user } : { kind: 'role', role: ANONYMOUS_ROLE };
      const had = this.entitlementOf(accessor, this.before);
      const lost = had ? this.lostGrants(had, this.entitlementOf(accessor, this.after)) : [];
      if (lost.length > 0) users.push(user);
      for (const grant of lost) grants.add(grant);
    }
    return { users, grants: [...grants] };
  }

  private accessors(): Accessor[] {
    const { before, after } = this;
    return [
      ...([ANONYMOUS_ROLE, DNS_ROLE] as const).map((role): Accessor => ({ kind: 'role', role })),
      ...[...before.issuers].flatMap(([issuer, { groupMap }]) =>
        groupMap.map(({ group }): Accessor => ({ kind: 'group', issuer, group })),
      ),
      ...[...before.users.keys()].map((user): Accessor => ({ kind: 'user', user })),
      ...before.tokens.flatMap(({ user, name, rule }): Accessor[] => (rule ? [] : [{ kind: 'token', user, name }])),
      // A new rule can take JWTs from a broader one.
      ...[...new Set([...before.tokens, ...after.tokens])].flatMap(({ rule }): Accessor[] =>
        rule ? [{ kind: 'workloads', rule }] : [],
      ),
    ];
  }

  private lostGrants(had: Entitlement, has: Entitlement | undefined): readonly string[] {
    const { before, after } = this;
    const key = JSON.stringify([had, has]);
    let lost = this.cache.get(key);
    if (!lost) {
      const shared = has && !has.roles.includes(DNS_ROLE) ? { roles: [ANONYMOUS_ROLE] } : undefined;
      const kept = permissionsOf(after, has).union(permissionsOf(after, shared));
      const candidates = [...grantsOf(before, had.roles), ...(had.limit ?? [])];
      lost = effectiveGrants(permissionsOf(before, had), candidates).filter((each) => !kept.allows(parseGrant(each)));
      this.cache.set(key, lost);
    }
    return lost;
  }

  /** Returns undefined if the principal cannot authenticate. */
  private entitlementOf(accessor: Accessor, state: AccessState): Entitlement | undefined {
    switch (accessor.kind) {
      case 'role':
        return { roles: [accessor.role] };
      case 'group':
        return ofGroups(state, { issuer: accessor.issuer, groups: [accessor.group] });
      case 'user': {
        const user = state.users.get(accessor.user);
        if (!user || (accessor.needsPassword && !user.hasPassword)) return undefined;
        return user.sso ? ofGroups(state, user.sso) : { roles: user.roles };
      }
      case 'token': {
        const [was, is] = [this.before, state].map(({ tokens }) =>
          tokens.find(({ user, name }) => user === accessor.user && name === accessor.name),
        );
        // A derived token ends when the conditions of its rule change.
        return JSON.stringify(was?.rule) === JSON.stringify(is?.rule) ? ofToken(state, is) : undefined;
      }
      case 'workloads': {
        const { issuer, conditions } = accessor.rule;
        const { audience } = this.before.issuers.get(issuer) ?? {};
        const accepts = (each: AccessIssuer) => each.audience === audience;
        return this.ofJwt(state, issuer, accepts, (rule) => covers(rule.conditions, conditions));
      }
      case 'jwt': {
        const { issuer, claims, kid } = accessor;
        const hasKey = ({ staticKeys: keys }: AccessIssuer) =>
          keys.length === 0 || kid === undefined || keys.some((key) => key.kid === kid);
        const accepts = (each: AccessIssuer) =>
          acceptsAudience(each, claims) && acceptsLifetime(each, claims, this.nowMs) && hasKey(each);
        return this.ofJwt(state, issuer, accepts, (rule) => !unmetCondition(rule, claims));
      }
    }
  }

  private ofJwt(
    state: AccessState,
    name: string,
    accepts: (issuer: AccessIssuer) => boolean,
    isMet: (rule: Rule) => boolean,
  ): Entitlement | undefined {
    const { issuers: earlier } = this.before;
    // A new issuer with the same URL is taken for a renamed one. An existing one may be another Kubernetes cluster.
    const issuers = [...state.issuers].flatMap(([each, issuer]) =>
      (each === name || !earlier.has(each)) && issuer.url === earlier.get(name)?.url && accepts(issuer) ? each : [],
    );
    const matching = rulesOf(state).filter(({ rule }) => issuers.includes(rule.issuer) && isMet(rule));
    return ofToken(state, decidingRule(matching));
  }

  private nameOf(accessor: Accessor): string {
    switch (accessor.kind) {
      case 'role':
        return accessor.role === DNS_ROLE ? 'DNS clients' : 'anonymous clients, and users without their own grant';
      case 'group':
        return `group ${accessor.group} of issuer ${accessor.issuer}`;
      case 'user':
        return `user ${accessor.user}`;
      case 'token':
        return `token ${accessor.name} of user ${accessor.user}`;
      case 'workloads': {
        const { issuer, conditions } = accessor.rule;
        const hasExceptions = rulesOf(this.after).some(
          ({ rule }) => rule.issuer === issuer && isNarrower(rule.conditions, conditions),
        );
        const jwts = `JWTs of ${issuer} with ${conditions.map(conditionText).join(' and ')}`;
        return hasExceptions ? `${jwts} that match no narrower rule` : jwts;
      }
      case 'jwt':
        return `a JWT of ${accessor.issuer}`;
    }
  }
}

function rulesOf({ tokens }: AccessState) {
  return tokens.filter((token): token is AccessToken & { readonly rule: Rule } => token.rule !== undefined);
}

function ofGroups({ issuers }: AccessState, sso: NonNullable<AccessUser['sso']>): Entitlement | undefined {
  const issuer = issuers.get(sso.issuer);
  const roles = issuer?.clientId ? rolesOfGroups(issuer, sso.groups) : [];
  return roles.length > 0 ? { roles } : undefined;
}

function ofToken({ users }: AccessState, token: AccessToken | undefined): Entitlement | undefined {
  const user = token && users.get(token.user);
  return user && { roles: user.roles, limit: token.grants };
}

function grantsOf(state: AccessState, roles: readonly string[]): Grant[] {
  return roles.flatMap((role) => (role === ROOT_ROLE ? [{ kind: 'admin' }] : (state.roles.get(role) ?? [])));
}

/** Omits the grants of the anonymous role, whose loss is reported once instead of for every principal. */
function permissionsOf(state: AccessState, entitlement: Entitlement | undefined): Permissions {
  if (!entitlement) return Permissions.none;
  const own = Permissions.of(grantsOf(state, entitlement.roles), true);
  return entitlement.limit ? own.intersection(Permissions.of(entitlement.limit, true)) : own;
}
