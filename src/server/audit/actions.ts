/**
 * Maps commands and required permissions to audit actions. Fields are copied explicitly, so that no value, hash or
 * secret reaches the audit log. The action and detail strings are part of the audit record format.
 */

import { unreachable } from '../../base/assert.js';
import { keyOfText, type LeaseId, type MemberId } from '../../base/ids.js';
import { parseObject } from '../../base/json/json-object.js';
import { limits } from '../../base/limits.js';
import { RESERVED_ROOT } from '../../base/ranges.js';
import type { IssuerUpdate } from '../../core/machine/auth/issuer-changes.js';
import type { SingleCommand } from '../../core/machine/commands/all.js';
import type { AuthChange } from '../../core/machine/commands/change-auth.js';
import type { ChangeWebhookCommand } from '../../core/machine/commands/change-webhook.js';
import type { PutNamespaceCommand } from '../../core/machine/commands/put-namespace.js';
import type { PutQuotaCommand } from '../../core/machine/commands/put-quota.js';
import type { ReleaseMoveCommand } from '../../core/machine/commands/release-move.js';
import type { SecretKeysCommand } from '../../core/machine/commands/secret-keys.js';
import type { Operation, Result, TxnCommand } from '../../core/machine/types.js';
import { hiddenValue } from '../../core/model/check-secrets.js';
import { type Grant, type Names, type RequiredPermission, truncateNames } from '../../core/model/grant.js';
import { grantText, namesText } from '../../core/model/grant-text.js';
import type { PublicKey } from '../../core/model/issuer.js';
import { DIRECTORY_LOCK_ROOT, DIRECTORY_ROOT, parseOwnerKey } from '../../core/model/ownership.js';
import type { ConfigChange } from '../../core/model/publication.js';
import type { Release } from '../../core/model/releases/release.js';
import { conditionText } from '../../core/model/rule.js';
import type { ZnodeOperation } from '../../core/model/znode.js';
import type { MemberChangeRequest, MemberInfo } from '../../replica/types.js';
import type { Action } from './entry.js';

interface Releases {
  get(namespace: string, id: number): Release | undefined;
}

/**
 * Returns the audit actions of a command.
 * @param result undefined if the command was not applied or its outcome is unknown; every action it might have
 * performed is then returned
 * @param releases provides the documents of a release, which the command does not name
 */
export function actionsOf(command: SingleCommand, result?: Result, releases?: Releases): readonly Action[] {
  switch (command.kind) {
    case 'put':
      return [onNames('key put', command)];
    case 'deleteRange':
      return [onNames('key delete', command)];
    case 'txn':
      return command.ownsRecords ? recordTxnActions(command, result) : txnActions(command, result);
    case 'compact':
      return [{ action: 'compact', detail: `to revision ${command.revision || 'now'}` }];
    case 'leaseGrant':
      return [onLease('lease grant', result?.kind === 'leaseGrant' ? result.id : command.id)];
    case 'leaseRevoke':
      return [onLease('lease revoke', command.id)];
    case 'leaseKeepAlive':
      return command.ids.map((id) => onLease('lease renew', id));
    case 'configPublish':
      return [
        ...command.changes.map(onPublished),
        ...(command.aborts ?? []).map((release) => onRelease({ ...release, move: 'BACK' })),
        ...(command.override ? command.changes : []).map(({ namespace, key }) =>
          on('config override', `${namespace}/${key}`, command.override),
        ),
      ];
    case 'configRollback':
      return [on('config rollback', `${command.namespace}/${command.key}`, `to version ${command.toVersion}`)];
    case 'putSchema':
      return [
        {
          action: command.text === undefined ? 'schema delete' : 'schema put',
          name: `${command.namespace}/${command.pattern}`,
        },
        ...(command.override
          ? [on('config override', `${command.namespace}/${command.pattern}`, command.override)]
          : []),
      ];
    case 'putNamespace':
      return [onNamespace(command)];
    case 'releaseBegin':
      return command.changes.map((each) => onChange('config release', each));
    case 'releaseMove':
      return command.override
        ? [
            onRelease(command, releases?.get(command.namespace, command.id)),
            on('config override', `${command.namespace}/`, `release ${command.id}: ${command.override}`),
          ]
        : [onRelease(command, releases?.get(command.namespace, command.id))];
    case 'propose': {
      const { override } = command.terms;
      return command.changes.map((each) => onChange(override ? 'config override' : 'config propose', each, override));
    }
    case 'proposalMove':
      return command.names.map((name) => on(`config ${command.move}`, name, `proposal ${command.id}`));
    case 'znodeSession':
      return [];
    case 'znodeWrite':
      return command.transactions.flat().flatMap((operation) => onZnode(operation));
    case 'register':
    case 'deregister':
      return [onService(command.kind, command, command.instance)];
    case 'setStatus':
      return [onService('status', command, `${command.instance} ${command.status}`)];
    case 'setWeight':
      return [onService('weight', command, `${command.instance} ${command.weight ?? 'reset'}`)];
    case 'setEvacuation':
      return command.patterns.map((each) => on('service evacuation', each, command.step));
    case 'setHealth':
      return [onService('health', command, `${command.instance} ${command.health}`)];
    case 'putService':
      return [
        onService('settings', command, routingDetail(command.json)),
        ...(command.override ? [onService('override', command, command.override)] : []),
      ];
    case 'changeAuth':
      return authActions(command.change);
    case 'configForget':
      return [on('config forget', `${command.namespace}/${command.key}`, `version ${command.version}`)];
    case 'configPurge':
      return command.documents.map(({ key, version }) =>
        on('config purge', `${command.namespace}/${key}`, `up to version ${version}`),
      );
    case 'removeNamespace':
      return [
        ...(command.finish ? [on('config namespace', command.namespace, 'removed')] : []),
        ...command.documents.map((key) => on('config purge', `${command.namespace}/${key}`, 'with its namespace')),
      ];
    case 'secretKeys':
      return secretKeyActions(command);
    case 'putQuota':
      return [onQuota(command)];
    case 'changeWebhook':
      return [onWebhook(command)];
    case 'webhookReport':
    case 'releaseJudge':
    case 'auditHeads':
      return [];
    default:
      return unreachable(command);
  }
}

function onPublished(change: ConfigChange): Action {
  const { content, restores } = change;
  if (restores === undefined) return onChange(content === 'delete' ? 'config delete' : 'config put', change);
  return onChange('config rollback', change, content === 'delete' ? 'deleted' : `to version ${restores}`);
}

function onChange(action: string, { namespace, key, copiedFrom }: ConfigChange, reason = ''): Action {
  const origin = copiedFrom && `copied from ${copiedFrom}`;
  return on(action, `${namespace}/${key}`, (reason && origin ? `${reason}; ${origin}` : reason) || origin);
}

export function actionOfNeed(need: RequiredPermission): Action {
  return 'verb' in need ? onNames(`${need.kind} ${need.verb}`, need) : { action: need.kind };
}

/**
 * Returns the audit action for a denied request.
 * @param need a required permission, as written in the metadata of a permission error
 */
export function actionOfNeedText(need: string): Action {
  const [, action = 'call', name] = /^(\w+(?: \w+)?)(?: (.+))?$/.exec(need) ?? [];
  return { action, name };
}

export function actionOfMemberChange(change: MemberChangeRequest, members: readonly MemberInfo[]): Action {
  if (change.kind === 'add') {
    const instead = change.replaces === undefined ? '' : ` in place of ${memberName(change.replaces, members)}`;
    return on('member add', change.name || change.peerAddress, change.peerAddress + instead);
  }
  const name = memberName(change.id, members);
  if (change.kind === 'setReadReplica')
    return on('member update', name, `read replica ${change.enabled ? 'on' : 'off'}`);
  return change.kind === 'describe' ? on('member update', name, change.peerAddress) : on(`member ${change.kind}`, name);
}

export function memberName(id: MemberId, members: readonly MemberInfo[]): string {
  return members.find((member) => member.id === id)?.name || String(id);
}

const znodeActions: Partial<Record<ZnodeOperation['kind'], string>> = {
  create: 'key put',
  setData: 'key put',
  restore: 'key put',
  delete: 'key delete',
  setAcl: 'key acl',
};

/**
 * Returns the audit actions of a ZooKeeper operation.
 * @param key for a sequential znode, the path including its sequence number
 */
export function onZnode({ kind, path }: ZnodeOperation, key = path): readonly Action[] {
  const action = znodeActions[kind];
  return action === undefined ? [] : [onNames(action, { key })];
}

export function onLease(action: string, id: LeaseId): Action {
  return { action, name: id || undefined };
}

export function onNames(action: string, names: Names): Action {
  const { key, end } = names;
  const maxLength = limits.auditNameLength;
  if (key.length <= maxLength && (end?.length ?? 0) <= maxLength)
    return { action, name: namesText(names), detail: undefined };
  const name = namesText(truncateNames(names, maxLength));
  return { action, name, detail: 'the name is cut' };
}

function on(action: string, name: string, detail?: string): Action {
  const named = onNames(action, { key: keyOfText(name) });
  return detail === undefined ? named : { ...named, detail: detail.slice(0, limits.auditNameLength) };
}

function onService(verb: string, { namespace, service }: { namespace: string; service: string }, detail?: string) {
  return on(`service ${verb}`, `${namespace}/${service}`, detail);
}

/** Returns the routing settings as JSON. The other settings are left out, because checks can contain secrets. */
function routingDetail(settings: Uint8Array): string | undefined {
  return JSON.stringify(parseObject(settings)?.routing);
}

function txnActions({ success, failure }: TxnCommand, result: Result | undefined): readonly Action[] {
  if (result?.kind !== 'txn') return [...success, ...failure].flatMap((operation) => operationActions(operation));
  return (result.succeeded ? success : failure).flatMap((operation, at) =>
    operationActions(operation, result.responses[at]),
  );
}

function operationActions(operation: Operation, result?: Result): readonly Action[] {
  return operation.kind === 'range' ? [] : actionsOf(operation, result);
}

/**
 * Returns the audit actions of a transaction on a protocol's internal records. It lists the required permissions
 * instead of the keys, which mean nothing to operators and may contain a session ID. A transaction whose comparisons
 * failed is not logged, because it will be retried.
 */
function recordTxnActions(
  { success, registry, needs = [] }: TxnCommand,
  result: Result | undefined,
): readonly Action[] {
  if ((success.length === 0 && !registry?.instances.length) || (result?.kind === 'txn' && !result.succeeded)) return [];
  const ofDirectories = success.flatMap(directoryActions);
  if (ofDirectories.length > 0) return ofDirectories;
  const keyActions = success.flatMap((each) =>
    'key' in each && !each.key.startsWith(RESERVED_ROOT) ? operationActions(each) : [],
  );
  const writing = needs.filter(
    (need) => !('verb' in need) || (need.verb !== 'read' && (need.kind !== 'key' || keyActions.length === 0)),
  );
  const distinct = new Map(writing.map((need) => [grantText(need), need]));
  const all = [...keyActions, ...[...distinct.values()].map(actionOfNeed)];
  return all.length > 0 ? all : [{ action: 'write' }];
}

/** These records need permission to write a resource, but do not change it. */
function directoryActions(operation: Operation): Action[] {
  if (operation.kind !== 'put' && operation.kind !== 'deleteRange') return [];
  const { key } = operation;
  const isPut = operation.kind === 'put';
  const owned = parseOwnerKey(key);
  if (owned) {
    const detail = `${owned.kind} ${owned.name}`;
    return [{ action: isPut ? 'directory claim' : 'directory disown', name: owned.directory, detail }];
  }
  if (key.startsWith(DIRECTORY_LOCK_ROOT))
    return [{ action: isPut ? 'directory lock' : 'directory unlock', name: key.slice(DIRECTORY_LOCK_ROOT.length) }];
  return key.startsWith(DIRECTORY_ROOT) ? [{ action: 'directory commit', name: key.slice(DIRECTORY_ROOT.length) }] : [];
}

type ReleaseMove = Pick<ReleaseMoveCommand, 'namespace' | 'id' | 'move'> & { readonly comment?: string };

export function onRelease({ namespace, id, move, comment }: ReleaseMove, release?: Release): Action {
  const detail = `release ${id}${release ? ` of ${documentsText(release)}` : ''}${comment ? `: ${comment}` : ''}`;
  return on(`config ${move.toLowerCase()}`, `${namespace}/`, detail);
}

const documentsShown = 3;

export function documentsText({ namespace, versions }: Release): string {
  const names = versions.slice(0, documentsShown).map(({ key }) => `${namespace}/${key}`);
  return names.join(', ') + (versions.length > names.length ? ` and ${versions.length - names.length} more` : '');
}

function onNamespace({ namespace, change, policy, freeze }: PutNamespaceCommand): Action {
  if (freeze === null) return on('config unfreeze', namespace);
  if (freeze)
    return on('config freeze', namespace, `until ${new Date(freeze.untilMs).toISOString()}: ${freeze.reason}`);
  if (!policy) return on('config namespace', namespace, JSON.stringify(change));
  return on(
    policy.rules ? 'policy put' : 'policy delete',
    `${namespace}/${policy.pattern}`,
    JSON.stringify(policy.rules),
  );
}

function onQuota({ scope, name, limits, unset }: PutQuotaCommand): Action {
  const owner = name === '' ? scope : `${scope}:${name}`;
  if (!limits) return on('quota remove', owner);
  const changes = [...Object.entries(limits), ...unset.map((resource) => [resource, 'none'])];
  return on('quota set', owner, changes.map((change) => change.join('=')).join(' '));
}

/** The URL and the secret are credentials, so the record says only that they were set. */
function onWebhook(command: ChangeWebhookCommand): Action {
  const { name } = command;
  if (command.action === 'delete') return on('webhook remove', name);
  if (command.action === 'skip') return on('webhook skip', name, command.all ? 'all events' : 'the oldest event');
  const { url, secret, botSecret, format, events, namespaces, paused } = command.settings;
  const hidden = { url: url && hiddenValue, secret: secret && hiddenValue, botSecret: botSecret && hiddenValue };
  const settings = { ...hidden, format, events, namespaces, paused };
  const changes = Object.entries(settings).flatMap(([field, value]) =>
    value === undefined ? [] : `${field}=${value}`,
  );
  return on(command.action === 'create' ? 'webhook add' : 'webhook set', name, changes.join(' '));
}

function secretKeyActions(command: SecretKeysCommand): readonly Action[] {
  if (command.action === 'use') return [on('secrets use', command.master.name)];
  return (command.action === 'add' ? [command.key] : command.keys).map(({ namespace, number, master }) =>
    on(`secrets ${command.action}`, namespace, `data key ${number}, wrapped by ${master.name}`),
  );
}

function authActions(change: AuthChange): readonly Action[] {
  switch (change.action) {
    case 'enable':
      return [change.admin ? on('auth enable', change.admin.user) : { action: 'auth enable' }];
    case 'disable':
      return [{ action: 'auth disable' }];
    case 'setSigningKey':
      return [{ action: 'auth key' }];
    case 'rotateSigningKey':
      return [{ action: 'auth rotate' }];
    case 'addUser':
      return [on('user add', change.user), ...(change.roles ?? []).map((role) => on('user grant', change.user, role))];
    case 'setPassword':
      return [on('user password', change.user)];
    case 'setSaslPassword':
      return [on('user sasl-password', change.user, change.encrypted === undefined ? 'removed' : undefined)];
    case 'setPerson':
      return [on('user person', change.user, change.person)];
    case 'deleteUser':
      return [on('user delete', change.user)];
    case 'grantRole':
      return [on('user grant', change.user, change.role)];
    case 'revokeRole':
      return [on('user revoke', change.user, change.role)];
    case 'addRole':
      return [on('role add', change.role), ...grantActions('role grant', change.role, change.grants)];
    case 'addGrants':
      return grantActions('role grant', change.role, change.grants);
    case 'revokeGrants':
      return grantActions('role revoke', change.role, change.grants);
    case 'deleteRole':
      return [on('role delete', change.role)];
    case 'addToken': {
      const name = `${change.user}/${change.name}`;
      const rule =
        change.rule && `issuer ${change.rule.issuer}: ${change.rule.conditions.map(conditionText).join(' ')}`;
      return [on('token add', name, rule), ...grantActions('token grant', name, change.grants)];
    }
    case 'revokeToken':
      return [on('token revoke', `${change.user}/${change.name}`)];
    case 'narrowToken':
      return grantActions('token narrow', `${change.user}/${change.name}`, change.grants);
    case 'deriveToken':
      return [{ action: 'token exchange' }];
    case 'addIssuer':
      return issuerActions('issuer add', change);
    case 'updateIssuer':
      return issuerActions('issuer set', change);
    case 'deleteIssuer':
      return [on('issuer remove', change.issuer)];
    case 'setIssuerKeys':
      return [on('issuer keys', change.issuer, keyIds(change.keys))];
    // The request is audited as `logout`. The member replicates the command later, in its own name.
    case 'endSession':
      return [];
    // The login that causes it is audited as `user add` or `user roles`.
    case 'syncSsoUser':
    case 'announceExpiry':
      return [];
    default:
      return unreachable(change);
  }
}

/** Each group mapping gets an entry, as each grant does. */
function issuerActions(action: string, { issuer, url, settings }: IssuerUpdate): readonly Action[] {
  const { ca, encryptedSecret, staticKeys, groupMap, ...plain } = settings;
  const fields = {
    url,
    ...plain,
    ca: ca && 'set',
    clientSecret: encryptedSecret && hiddenValue,
    keys: staticKeys && keyIds(staticKeys),
    mappings: groupMap?.length,
  };
  const changes = Object.entries(fields).flatMap(([field, value]) => (value === undefined ? [] : `${field}=${value}`));
  const mappings = (groupMap ?? []).map(({ group, role }) => on('issuer map', issuer, `${group}=${role}`));
  return [on(action, issuer, changes.join(' ')), ...mappings];
}

function keyIds(keys: readonly PublicKey[]): string {
  return keys.map(({ kid, kty }) => kid ?? kty).join();
}

function grantActions(action: string, name: string, grants: readonly Grant[]): readonly Action[] {
  return grants.map((grant) => on(action, name, grantText(grant)));
}
