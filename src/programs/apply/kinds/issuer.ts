import * as z from 'zod';
import { concurrently } from '../../../base/async/concurrently.js';
import { limits } from '../../../base/limits.js';
import type { IssuerOptions } from '../../../client/index.js';
import { ROOT_ROLE } from '../../../core/model/users.js';
import { checkAtMost, checkIssuerName } from '../../../core/model/validate.js';
import { CommandError } from '../../../terminal/exit-codes.js';
import { allSettingsOf, checkIssuerUrl, settingsView } from '../../../validation/issuer-settings.js';
import { duration, durationMs, durationText, secretSource, sortedSet, texts, withoutDefaults } from '../fields.js';
import type { ResourceKind } from '../resource-kind.js';
import { SecretValue } from '../secret-value.js';
import { roleKind } from './role.js';

const spec = z.strictObject({
  url: z.string().describe('The "iss" claim of the JWTs. It cannot be changed.'),
  audience: z.string().optional().describe('The "aud" claim that the JWTs of workloads must have.'),
  inCluster: z.boolean().optional().describe("Reads the keys from the members' Kubernetes API server."),
  jwksFile: z.string().min(1).optional().describe('The path of a fixed JSON Web Key Set, inside the directory.'),
  caFile: z.string().min(1).optional().describe('The path of the CA certificates, inside the directory.'),
  maxLifetime: duration.optional().describe("The longest lifetime of a workload's JWT. Default: 1d."),
  clientId: z.string().optional().describe('The OAuth client for single sign-on.'),
  clientSecret: secretSource.optional(),
  scopes: texts.optional().describe('Default: openid, profile and email.'),
  groupsClaim: z.string().optional().describe('A name or a JSON Pointer. Default: groups.'),
  groups: z.record(z.string(), texts.min(1)).optional().describe("The roles of each group's members."),
  sessionLifetime: duration.optional().describe('How long a login lasts. Default: 8h.'),
  disableDeviceFlow: z.boolean().optional().describe('Rejects logins with the device flow.'),
});
type Spec = z.infer<typeof spec>;

export interface Issuer extends Omit<Spec, 'jwksFile' | 'caFile' | 'clientSecret'> {
  readonly jwks?: string | undefined;
  readonly ca?: string | undefined;
  readonly clientSecret?: SecretValue | undefined;
}

const defaultScopes = 'email openid profile';

export const issuerKind: ResourceKind<Spec, Issuer> = {
  kind: 'issuer',
  section: 'issuers',
  description: 'OpenID Connect issuers by name.',
  spec,
  fileFields: ['jwksFile', 'caFile'],
  checkName: (name) => checkIssuerName(name),
  list: async ({ client }) => (await client.issuers.list()).map(({ name }) => name),
  async read({ client }, names) {
    const existing = (await client.issuers.list()).filter(({ name }) => names.includes(name));
    return concurrently(existing, async (issuer) => {
      const secret = issuer.hasClientSecret ? await client.issuers.revealSecret(issuer.name) : undefined;
      return [issuer.name, canonical(issuer.url, issuer, secret ? new SecretValue(secret) : undefined)] as const;
    });
  },
  desired(_name, { jwksFile, caFile, clientSecret, ...entry }, { current, file, secret }) {
    const url = checkIssuerUrl(entry.url);
    if (current && current.url !== url)
      throw new CommandError(`the URL cannot be changed from ${current.url}; declare an issuer with another name`);
    if (!entry.audience && !entry.clientId) throw new CommandError('specify an audience, a clientId or both');
    if (clientSecret && !entry.clientId) throw new CommandError('a clientSecret needs a clientId');
    if (jwksFile && entry.inCluster) throw new CommandError('specify either jwksFile or inCluster, not both');
    const hidden = clientSecret && secret(clientSecret);
    if (hidden?.isKnown) checkAtMost('clientSecret', hidden.text().length, 'characters', limits.passwordLength);
    const given = optionsOf({ ...entry, jwks: jwksFile && file(jwksFile), ca: caFile && file(caFile) });
    return canonical(url, settingsView({ url, ...allSettingsOf({ url, clientSecret: '', ...given }) }), hidden);
  },
  steps({ name, current, desired }, { cluster }) {
    const { issuers } = cluster.client;
    if (!desired) return [{ phase: 'remove', run: () => issuers.delete(name) }];
    const run = () => {
      const settings = { ...optionsOf(desired), clientSecret: desired.clientSecret?.text() ?? '' };
      return current ? issuers.update(name, settings) : issuers.create(name, desired.url, settings);
    };
    return [{ phase: 'prepare', run }];
  },
  async *validate(outcome) {
    if (outcome.declared(issuerKind).length + outcome.changes(roleKind).length === 0) return;
    const [issuers, roles] = [await outcome.after(issuerKind), await outcome.after(roleKind)];
    if (issuers.size > limits.issuers) yield { message: `a cluster can have at most ${limits.issuers} issuers` };
    for (const [name, { groups = {} }] of issuers)
      for (const role of sortedSet(Object.values(groups).flat()))
        if (role !== ROOT_ROLE && !roles.has(role))
          yield {
            name,
            message: `issuer ${name} maps a group to the role ${role}, which would not exist: change its group map first`,
          };
  },
  describe: (name, { jwks, ca, ...rest }, save) => ({
    ...rest,
    jwksFile: jwks && save(`issuers/${name}.jwks.json`, jwks),
    caFile: ca && save(`issuers/${name}.ca.crt`, ca),
  }),
};

/** Gives every setting a value, so that an update also restores the defaults. */
export function optionsOf(issuer: Omit<Issuer, 'clientSecret'>) {
  const { audience = '', ca = '', jwks = '', inCluster = false, clientId = '', scopes = [], groupsClaim = '' } = issuer;
  const groupMap = Object.entries(issuer.groups ?? {}).flatMap(([group, all]) => all.map((role) => ({ group, role })));
  const maxLifetimeMs = durationMs(issuer.maxLifetime);
  const login = {
    sessionLifetimeMs: durationMs(issuer.sessionLifetime),
    disableDeviceFlow: !!issuer.disableDeviceFlow,
  };
  return { audience, ca, jwks, inCluster, maxLifetimeMs, clientId, scopes, groupsClaim, groupMap, ...login };
}

function canonical(url: string, settings: IssuerOptions, clientSecret: SecretValue | undefined): Issuer {
  const { audience, inCluster, jwks, ca, clientId, groupsClaim, groupMap = [] } = settings;
  const scopes = sortedSet(settings.scopes);
  const rolesOf = (name: string) => sortedSet(groupMap.flatMap(({ group, role }) => (group === name ? role : [])));
  const groups = Object.fromEntries(sortedSet(groupMap.map(({ group }) => group)).map((name) => [name, rolesOf(name)]));
  const value = {
    ...{ audience, inCluster, jwks, ca, clientId, clientSecret, groupsClaim, groups },
    maxLifetime: durationText(settings.maxLifetimeMs),
    scopes: scopes.join(' ') === defaultScopes ? [] : scopes,
    sessionLifetime: durationText(settings.sessionLifetimeMs),
    disableDeviceFlow: settings.disableDeviceFlow,
  };
  return {
    url,
    ...withoutDefaults(value, {
      groupsClaim: 'groups',
      maxLifetime: durationText(limits.jwtLifetimeMs),
      sessionLifetime: durationText(limits.ssoSessionMs),
    }),
  };
}
