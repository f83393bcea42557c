/**
 * All commands that can appear in the log. To add one, add a field to proto/quorate/internal/command.proto, a file in
 * this directory, and a line to both lists below.
 */

import type { Principal } from '../../../base/ids.js';
import type { CommandIn, Command as CommandOut } from '../../../wire/proto/gen/internal.js';
import type { ChangeContext, WithContext } from '../../model/change-context.js';
import { need, type RequiredPermission } from '../../model/grant.js';
import type { Permissions } from '../../model/permissions.js';
import type { ChangeLog } from '../changes/change-log.js';
import { checkScope } from '../gate.js';
import { type Growth, plainGrowth } from '../growth.js';
import type { Parts } from '../parts.js';
import { replaySince } from '../replay-levels.js';
import type { DeleteRangeCommand, ErrorResult, PutCommand, Result, TxnCommand } from '../types.js';
import { type AuditHeadsCommand, auditHeads } from './audit-heads.js';
import type { BulkCommand } from './bulk.js';
import { type ChangeAuthCommand, changeAuth } from './change-auth.js';
import { type ChangeWebhookCommand, changeWebhook } from './change-webhook.js';
import type { CommandKind, CommandType } from './command-type.js';
import { type CompactCommand, compact } from './compact.js';
import { type ConfigForgetCommand, configForget } from './config-forget.js';
import { type ConfigPublishCommand, configPublish } from './config-publish.js';
import { type ConfigPurgeCommand, configPurge } from './config-purge.js';
import { type ConfigRollbackCommand, configRollback } from './config-rollback.js';
import { deleteRange } from './delete-range.js';
import { type DeregisterCommand, deregister } from './deregister.js';
import { type LeaseGrantCommand, leaseGrant } from './lease-grant.js';
import { type LeaseKeepAliveCommand, leaseKeepAlive } from './lease-keep-alive.js';
import { type LeaseRevokeCommand, leaseRevoke } from './lease-revoke.js';
import { type ProposalMoveCommand, proposalMove } from './proposal-move.js';
import { type ProposeCommand, propose } from './propose.js';
import { put } from './put.js';
import { type PutNamespaceCommand, putNamespace } from './put-namespace.js';
import { type PutQuotaCommand, putQuota } from './put-quota.js';
import { type PutSchemaCommand, putSchema } from './put-schema.js';
import { type PutServiceCommand, putService } from './put-service.js';
import { type RegisterCommand, register } from './register.js';
import { type ReleaseBeginCommand, releaseBegin } from './release-begin.js';
import { type ReleaseJudgeCommand, releaseJudge } from './release-judge.js';
import { type ReleaseMoveCommand, releaseMove } from './release-move.js';
import { type RemoveNamespaceCommand, removeNamespace } from './remove-namespace.js';
import { type SecretKeysCommand, secretKeys } from './secret-keys.js';
import { type SetEvacuationCommand, setEvacuation } from './set-evacuation.js';
import { type SetHealthCommand, setHealth } from './set-health.js';
import { type SetStatusCommand, setStatus } from './set-status.js';
import { type SetWeightCommand, setWeight } from './set-weight.js';
import { txn } from './txn.js';
import { type WebhookReportCommand, webhookReport } from './webhook-report.js';
import { type ZnodeSessionCommand, znodeSession } from './znode-session.js';
import { type ZnodeWriteCommand, znodeWrite } from './znode-write.js';

export interface Commands {
  readonly put: PutCommand;
  readonly deleteRange: DeleteRangeCommand;
  readonly txn: TxnCommand;
  readonly compact: CompactCommand;
  readonly leaseGrant: LeaseGrantCommand;
  readonly leaseRevoke: LeaseRevokeCommand;
  readonly leaseKeepAlive: LeaseKeepAliveCommand;
  readonly configPublish: ConfigPublishCommand;
  readonly configRollback: ConfigRollbackCommand;
  readonly putNamespace: PutNamespaceCommand;
  readonly putSchema: PutSchemaCommand;
  readonly releaseBegin: ReleaseBeginCommand;
  readonly releaseMove: ReleaseMoveCommand;
  readonly releaseJudge: ReleaseJudgeCommand;
  readonly propose: ProposeCommand;
  readonly proposalMove: ProposalMoveCommand;
  readonly register: RegisterCommand;
  readonly deregister: DeregisterCommand;
  readonly setStatus: SetStatusCommand;
  readonly setWeight: SetWeightCommand;
  readonly setEvacuation: SetEvacuationCommand;
  readonly setHealth: SetHealthCommand;
  readonly putService: PutServiceCommand;
  readonly configForget: ConfigForgetCommand;
  readonly configPurge: ConfigPurgeCommand;
  readonly removeNamespace: RemoveNamespaceCommand;
  readonly secretKeys: SecretKeysCommand;
  readonly znodeSession: ZnodeSessionCommand;
  readonly znodeWrite: ZnodeWriteCommand;
  readonly changeAuth: ChangeAuthCommand;
  readonly auditHeads: AuditHeadsCommand;
  readonly putQuota: PutQuotaCommand;
  readonly changeWebhook: ChangeWebhookCommand;
  readonly webhookReport: WebhookReportCommand;
}

/** Any command except a bulk packet. */
export type SingleCommand = Commands[keyof Commands] & WithContext;
export type Command = SingleCommand | BulkCommand;

type SingleKind = keyof Commands & CommandKind;

const types: { readonly [K in SingleKind]: CommandType<K, Commands[K]> } = {
  put,
  deleteRange,
  txn,
  compact,
  leaseGrant,
  leaseRevoke,
  leaseKeepAlive,
  configPublish,
  configRollback,
  putNamespace,
  putSchema,
  releaseBegin,
  releaseMove,
  releaseJudge,
  propose,
  proposalMove,
  register,
  deregister,
  setStatus,
  setWeight,
  setEvacuation,
  setHealth,
  putService,
  configForget,
  configPurge,
  removeNamespace,
  secretKeys,
  znodeSession,
  znodeWrite,
  changeAuth,
  auditHeads,
  putQuota,
  changeWebhook,
  webhookReport,
};

export type Declaration = Pick<CommandType<CommandKind, never>, 'level' | 'timeline' | 'undo'>;

export const declarations: Readonly<Record<SingleKind, Declaration>> = types;

type Of<K extends SingleKind> = Commands[K] & WithContext & { readonly kind: K };

/** See CommandType.apply. */
export function applyCommand<K extends SingleKind>(
  parts: Parts,
  given: Of<K>,
  detail: boolean,
  log: Pick<ChangeLog, 'onResources'>,
): Result {
  const type = types[given.kind];
  const command = type.complete?.(parts, given) ?? given;
  const error = admit(type, parts, command);
  if (error) return error;
  const { resources } = type.timeline;
  const before = resources && parts.level >= replaySince.fullTimeline ? resources(parts, command) : undefined;
  const result = type.apply(parts, command, detail);
  if (resources && before?.length) log.onResources(before, resources(parts, command));
  return result;
}

function admit<K extends CommandKind, C>(type: CommandType<K, C>, parts: Parts, command: C): ErrorResult | undefined {
  const { scope } = type;
  const invalid = type.validate?.(parts, command);
  if (invalid || parts.rules.isEmpty) return invalid;
  return checkScope(parts, typeof scope === 'function' ? scope(parts, command) : scope);
}

/** See CommandType.level. */
export function levelOfCommand(command: Command): number | undefined {
  return command.kind === 'bulk' ? undefined : declaredLevel(command);
}

function declaredLevel<K extends SingleKind>(command: Of<K>): number | undefined {
  return types[command.kind].level?.(command);
}

/** See CommandType.check. */
export function checkCommand<K extends SingleKind>(parts: Parts, given: Of<K>): ErrorResult | undefined {
  const type = types[given.kind];
  const command = type.complete?.(parts, given) ?? given;
  return admit(type, parts, command) ?? type.check?.(parts, command);
}

/**
 * See CommandType.missingPermission. Opening a bulk stream requires the lease permission, because a stream uses memory
 * as a lease does. Its operations are checked individually.
 */
export function missingForCommand(
  permissions: Permissions,
  command: Command,
  parts: Parts,
  principal: Principal,
): RequiredPermission | undefined {
  return command.kind === 'bulk'
    ? permissions.missing(need.lease)
    : missingForSingle(permissions, command, parts, principal);
}

function missingForSingle<K extends SingleKind>(
  permissions: Permissions,
  command: Of<K>,
  parts: Parts,
  principal: Principal,
): RequiredPermission | undefined {
  return types[command.kind].missingPermission(permissions, command, parts, principal);
}

/** Estimates the change in the state's size if the command were applied now. The operations of a bulk command are estimated one by one. */
export function growthOf<K extends SingleKind>(parts: Parts, command: Of<K>): Growth {
  const growth = types[command.kind].growth(parts, command);
  return typeof growth === 'string' ? plainGrowth[growth] : growth;
}

export function commandToMessage<K extends SingleKind>(command: Of<K>): CommandIn {
  const message: CommandIn = {};
  const { context } = command;
  message[command.kind] = types[command.kind].toMessage(context ? { ...command, context: undefined } : command);
  if (context) message.context = JSON.stringify(context);
  return message;
}

/** Returns undefined if the command's kind is missing or unknown to this version. */
export function commandFromMessage(message: CommandOut): SingleCommand | undefined {
  const { kind, context } = message;
  const command = kind === undefined || kind === 'bulk' ? undefined : fromField(message, kind);
  return command && context ? { ...command, context: JSON.parse(context) as ChangeContext } : command;
}

function fromField<K extends SingleKind>(message: CommandOut, kind: K): Commands[K] | undefined {
  const field = message[kind];
  return field ? types[kind].fromMessage(field) : undefined;
}
