/** Random commands of administrators and members: authentication, quotas, webhooks and compaction. */
import { ANONYMOUS, type MemberId, revision } from '../../../../src/base/ids.js';
import type { AuthChange } from '../../../../src/core/machine/commands/change-auth.js';
import { replaySince } from '../../../../src/core/machine/replay-levels.js';
import { parseGrant } from '../../../../src/core/model/grant-text.js';
import { createWebhook } from '../webhook-builders.js';
import type { Generators, Scene } from './scene.js';

type Action = AuthChange['action'];

const userOf = (s: Scene) => ({ user: s.one('bob', 'bob', 'cy') });
const roleOf = (s: Scene) => ({ role: s.one('dev', 'dev', 'ops') });
const grantsOf = (s: Scene) => ({
  grants: s.some(3, () =>
    parseGrant(s.one('config write *', 'service manage *', 'key readwrite *', 'config read a/*')),
  ),
});
const hashOf = (s: Scene) => ({ sha256: s.below(1e6).toString(16) });
const issuer = 'idp';

function issuerSettings(s: Scene) {
  const keys = { ca: '', inCluster: false, staticKeys: [] };
  const login = { clientId: s.chance(0.9) ? 'app' : '', encryptedSecret: '', scopes: [], groupsClaim: 'groups' };
  const groupMap = s.chance(0.3) ? [{ group: 'g', ...roleOf(s) }] : [];
  return { audience: 'quorate', maxLifetimeMs: 0, ...keys, ...login, groupMap };
}

/** `changeAuth` is many commands in one, so a new action needs a generator too. */
const authChanges: { readonly [A in Action]: (s: Scene) => AuthChange & { readonly action: A } } = {
  enable: () => ({ action: 'enable', signingKey: 'k', admin: { user: 'root', passwordHash: 'h' } }),
  disable: () => ({ action: 'disable' }),
  setSigningKey: () => ({ action: 'setSigningKey', signingKey: 'l' }),
  rotateSigningKey: (s) => ({ action: 'rotateSigningKey', signingKey: hashOf(s).sha256 }),
  addUser: (s) => ({ action: 'addUser', ...userOf(s), passwordHash: s.maybe(0.5, 'h'), roles: s.one([], ['root']) }),
  setPassword: (s) => ({ action: 'setPassword', ...userOf(s), passwordHash: s.maybe(0.8, 'i') }),
  setSaslPassword: (s) => ({ action: 'setSaslPassword', ...userOf(s), encrypted: s.maybe(0.7, 'e') }),
  setPerson: (s) => ({ action: 'setPerson', ...userOf(s), person: s.maybe(0.7, 'ann') }),
  deleteUser: (s) => ({ action: 'deleteUser', ...userOf(s) }),
  grantRole: (s) => ({ action: 'grantRole', ...userOf(s), ...roleOf(s) }),
  revokeRole: (s) => ({ action: 'revokeRole', user: 'bob', role: s.machine.auth.users.get('bob')?.roles[0] ?? 'dev' }),
  addRole: (s) => ({ action: 'addRole', ...roleOf(s), ...grantsOf(s) }),
  addGrants: (s) => ({ action: 'addGrants', ...roleOf(s), ...grantsOf(s) }),
  revokeGrants: (s) => ({
    action: 'revokeGrants',
    role: 'dev',
    grants: s.machine.auth.roles.get('dev')?.grants.slice(0, 1) ?? [],
  }),
  deleteRole: (s) => ({ action: 'deleteRole', ...roleOf(s) }),
  addToken: (s) => ({
    action: 'addToken',
    user: s.one('ann', 'ann', 'bob'),
    name: s.one('t', 'u'),
    ...hashOf(s),
    grants: [],
    expiresAtMs: s.nowMs + s.one(2_000, 90_000),
    replaces: s.maybe(0.5, true),
    rule: s.maybe(s.machine.auth.issuers.size > 0 ? 0.8 : 0, { issuer, conditions: [{ claim: '/sub', value: 'job' }] }),
  }),
  revokeToken: (s) => ({ action: 'revokeToken', user: 'ann', name: s.one('t', 'u') }),
  narrowToken(s) {
    const { user = 'ann', name = 't', grants = [] } = s.among(s.machine.auth.tokens.all()) ?? {};
    return { action: 'narrowToken', user, name, grants: grants.slice(s.one(0, 1, 3)) };
  },
  announceExpiry: (s) => ({ action: 'announceExpiry', sha256: s.among(s.machine.auth.tokens.all())?.sha256 ?? '' }),
  deriveToken: (s) => ({
    action: 'deriveToken',
    parent: s.among(s.machine.auth.tokens.all(({ rule }) => rule !== undefined))?.id ?? ANONYMOUS,
    sha256: s.one('d1', 'd2'),
    expiresAtMs: s.nowMs + 5_000,
    subject: { sub: 'job' },
  }),
  addIssuer: (s) => ({ action: 'addIssuer', issuer, url: 'https://idp.example', settings: issuerSettings(s) }),
  updateIssuer: (s) => ({ action: 'updateIssuer', issuer, settings: issuerSettings(s) }),
  deleteIssuer: () => ({ action: 'deleteIssuer', issuer }),
  setIssuerKeys: (s) => ({
    action: 'setIssuerKeys',
    issuer,
    revision: s.machine.auth.issuers.get(issuer)?.revision ?? 0,
    keys: [{ kty: 'OKP', crv: 'Ed25519', x: hashOf(s).sha256 }],
  }),
  syncSsoUser: (s) => ({
    action: 'syncSsoUser',
    issuer,
    issuerId: s.machine.auth.issuers.get(issuer)?.id ?? ANONYMOUS,
    sub: s.one('1', '2'),
    shortName: 'dan',
    groups: s.one([], ['g']),
  }),
  endSession: (s) => ({
    action: 'endSession',
    id: hashOf(s).sha256,
    principal: s.among(s.machine.auth.users.all())?.id ?? ANONYMOUS,
    untilMs: s.nowMs + 9_000,
  }),
};

export const authActions = Object.keys(authChanges) as Action[];
/** Most other actions need what these create. */
const frequent = ['addUser', 'addRole', 'addToken', 'addToken', 'addIssuer', 'addIssuer', 'enable'] as const;

export const authCommands = {
  changeAuth: {
    weight: 20,
    draw: (s) => ({ kind: 'changeAuth', change: authChanges[s.pick(s.chance(0.3) ? frequent : authActions)](s) }),
  },
  auditHeads: {
    weight: 1,
    draw(s) {
      const [member, gone] = [s.one(1, 2) as MemberId, s.one(2, 3) as MemberId];
      const head = { file: s.one('a', 'b'), lines: 1, bytes: s.machine.appliedIndex, hash: 'h', closed: s.chance(0.2) };
      return { kind: 'auditHeads', member, heads: [head], oldest: s.one('a', 'b'), gone: [gone] };
    },
  },
} satisfies Partial<Generators>;

export const upkeepCommands = {
  compact: {
    weight: 2,
    draw(s) {
      const tenant = { scope: 'namespace', name: 'prod', part: s.one('data', 'services') } as const;
      const isForTenant = s.machine.level >= replaySince.tenantHistory && s.chance(0.3);
      const upTo = revision(Math.max(1, s.machine.revision - s.one(0, 0, 1, 5)));
      return { kind: 'compact', revision: upTo, ...(isForTenant && { tenant }) };
    },
  },
  putQuota: {
    weight: 1,
    draw(s) {
      const storage = s.one({ bytes: s.one(4_000, 40_000) }, { documents: 1 }, { instances: 3 });
      const quota = s.one(
        { scope: 'namespace', name: s.one('prod', 'prod/a', 'prod/w'), limits: storage },
        s.one(
          { scope: 'prefix', name: '/s/', limits: storage },
          { scope: 'default-namespace', name: '', limits: storage },
        ),
        { scope: 'user', name: 'ann', limits: s.one({ leases: 4 }, { proposals: 1 }) },
      );
      return { kind: 'putQuota', ...quota, limits: s.maybe(0.7, quota.limits), unset: [] };
    },
  },
  changeWebhook: {
    weight: 1,
    draw(s) {
      const name = s.one('x', 'x', 'y');
      if (!s.machine.webhooks.get(name)) return createWebhook(name);
      const settings = s.one(
        { paused: s.chance(0.5) },
        { namespaces: [s.namespace()] },
        { url: 'http://127.0.0.1:2/' },
      );
      const change = s.one(
        { action: 'update', settings },
        { action: 'skip', all: s.chance(0.5) },
        { action: 'delete' },
      );
      return { kind: 'changeWebhook', name, ...change };
    },
  },
  webhookReport: {
    weight: 1,
    draw(s) {
      const webhook = s.among(s.machine.webhooks.all);
      const { id = 0, version = 0 } = webhook ?? {};
      const sequence = (webhook && s.machine.webhooks.backlogOf(webhook).head?.sequence) ?? 0;
      const alarm = { kind: 'nospace', member: s.one('n1', 'n2'), message: 'full', sinceMs: s.nowMs };
      const report = s.one(
        { report: 'delivered', id, version, sequence },
        { report: 'failed', id, version, error: 'timeout', isGone: s.chance(0.2) },
        { report: 'alarms', raised: [alarm], cleared: s.one([], ['nospace/n1']) },
      );
      return { kind: 'webhookReport', ...report };
    },
  },
} satisfies Partial<Generators>;
