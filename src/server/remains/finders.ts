/**
 * Says for every command whether the records that it stores belong on the list of what remains. A record does if it
 * will act later, or gives someone access. A new command does not compile without a decision here.
 */
import type { Command } from '../../core/machine/commands/all.js';
import type { AuthChange } from '../../core/machine/commands/change-auth.js';
import { grants, issuers, outsideLogins, passwords, tokens, webhooks } from './access-items.js';
import { accessKeys, layers, references } from './document-items.js';
import type { Finder } from './finder.js';
import { proposals, releases } from './pending-items.js';

/** The finders of a command's records, or the reason why there are none. */
type Decision = readonly [Finder, ...Finder[]] | { readonly omitted: string };

const data = { omitted: 'it is data, which does nothing by itself' };
const inEffect = { omitted: 'it has taken effect in full, and the timeline shows its author' };
const leased = { omitted: 'it ends with its lease, which a revoked credential cannot renew' };
const removes = { omitted: 'it only removes something' };
const byMembers = { omitted: 'members write it, so it has no author' };

const ofAuthChanges: Readonly<Record<AuthChange['action'], Decision>> = {
  addToken: [tokens],
  deriveToken: { omitted: 'it ends with its rule' },
  addUser: [passwords, outsideLogins],
  enable: [passwords],
  setPassword: [passwords],
  setSaslPassword: [passwords],
  syncSsoUser: [outsideLogins],
  addRole: [grants],
  addGrants: [grants],
  addIssuer: [issuers],
  updateIssuer: [issuers],
  grantRole: inEffect,
  setPerson: inEffect,
  disable: inEffect,
  deleteUser: removes,
  revokeRole: removes,
  revokeGrants: removes,
  deleteRole: removes,
  revokeToken: removes,
  narrowToken: removes,
  deleteIssuer: removes,
  endSession: removes,
  rotateSigningKey: removes,
  setSigningKey: byMembers,
  announceExpiry: byMembers,
  setIssuerKeys: byMembers,
};

const ofCommands: Readonly<Record<Exclude<Command['kind'], 'changeAuth'>, Decision>> = {
  propose: [proposals],
  proposalMove: [proposals],
  releaseBegin: [releases],
  releaseMove: [releases],
  changeWebhook: [webhooks],
  configPublish: [accessKeys, layers, references],
  configRollback: [accessKeys, layers, references],
  bulk: [accessKeys, references],
  put: data,
  txn: data,
  znodeWrite: data,
  putNamespace: inEffect,
  putSchema: inEffect,
  putService: inEffect,
  putQuota: inEffect,
  setStatus: inEffect,
  setWeight: inEffect,
  setEvacuation: inEffect,
  secretKeys: inEffect,
  register: leased,
  leaseGrant: leased,
  leaseKeepAlive: leased,
  znodeSession: leased,
  deleteRange: removes,
  compact: removes,
  leaseRevoke: removes,
  deregister: removes,
  configForget: removes,
  configPurge: removes,
  removeNamespace: removes,
  releaseJudge: byMembers,
  setHealth: byMembers,
  auditHeads: byMembers,
  webhookReport: byMembers,
};

/** In the order of the tables. The search for references comes last, because it reads every document. */
export const finders: readonly Finder[] = [
  ...new Set(
    [...Object.values(ofAuthChanges), ...Object.values(ofCommands)].flatMap((each) => ('omitted' in each ? [] : each)),
  ),
];
