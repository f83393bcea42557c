/** `quorate.v1.SecretService`. */
import { QuorateError } from '../../../base/errors.js';
import { limits } from '../../../base/limits.js';
import type { SecretKeysCommand } from '../../../core/machine/commands/secret-keys.js';
import { need } from '../../../core/model/grant.js';
import { isSameMaster, type MasterKeyId } from '../../../core/model/secret.js';
import { checkNamespace, checkRequestId } from '../../../core/model/validate.js';
import type { Access } from '../../../server/call/access.js';
import type { Call } from '../../../server/call/call.js';
import { headerOf } from '../../../server/call/header.js';
import type { UnaryCall } from '../../../server/call/unary-call.js';
import { nextDataKey } from '../../../server/config/encrypt.js';
import type { Handlers } from '../../../server/grpc/handlers.js';
import { PeerQuerier, type PeerResponses } from '../../../server/peer-query/peer-querier.js';
import { masterKeyName, masterKeyNameRule } from '../../../server/secrets/key-file.js';
import {
  type RotateDataKeyRequest,
  type RotateDataKeyResponseIn,
  type SecretStatusResponseIn,
  secretService,
  type UseMasterKeyRequest,
} from '../../../wire/proto/gen/quorate.js';

type StatusCall = UnaryCall<SecretStatusResponseIn>;
type KeyFiles = PeerResponses<'masterKeys'>;

export function serveSecrets(table: Handlers): void {
  table.unary(secretService.status, onSecretStatus);
  table.unary(secretService.useMasterKey, onUse);
  table.unary(secretService.rotateDataKey, onRotate);
}

export function onSecretStatus(_request: object, call: StatusCall): void {
  withKeyFiles(call, (files) => call.reply(statusOf(call, files)));
}

function onUse({ name }: UseMasterKeyRequest, call: StatusCall): void {
  if (!masterKeyName.test(name))
    throw new QuorateError('INVALID_FIELD', `name must have ${masterKeyNameRule}`, { field: 'name' });
  withKeyFiles(call, (files) => {
    const master = requireKeyOnAllMembers(name, files);
    // Once this command is applied, the state machine rejects data keys wrapped by any other master key, so the rewrap
    // below misses none.
    call.executeOrFail({ kind: 'secretKeys', action: 'use', master }, '', 'configPublish', () => {
      const commands = rewrapCommands(call, master);
      const next = (): void => {
        const { done, value } = commands.next();
        if (done) call.reply(statusOf(call, files));
        else call.executeOrFail(value, '', 'configPublish', next);
      };
      next();
    });
  });
}

function onRotate({ namespace, requestId }: RotateDataKeyRequest, call: UnaryCall<RotateDataKeyResponseIn>): void {
  checkNamespace(namespace);
  checkRequestId(requestId);
  asAdministrator(call, () => {
    if (!call.machine.secrets.areUsedIn(namespace))
      throw new QuorateError('CONFIG_NOT_FOUND', `namespace ${namespace} has never contained a secret`, { namespace });
    call.executeAndReply(nextDataKey(call, namespace), requestId, 'configPublish', (_result, header, { secrets }) => ({
      header,
      number: secrets.newestDataKey(namespace)?.number,
    }));
  });
}

function asAdministrator<Res>(call: Call<Res>, step: () => void): void {
  call.require(need.admin);
  call.readAt(undefined, step);
}

function withKeyFiles(call: StatusCall, step: (files: KeyFiles) => void): void {
  asAdministrator(call, () => call.after(new PeerQuerier(call.replica, 'masterKeys').queryAll(null), step));
}

/** @throws QuorateError NO_MASTER_KEY */
function requireKeyOnAllMembers(name: string, files: KeyFiles): MasterKeyId {
  const problems = problemsOf(files);
  let first: { readonly member: string; readonly key: MasterKeyId } | undefined;
  for (const [member, { keys, problem }] of files.responses) {
    const key = keys.find((each) => each.name === name);
    if (key) {
      first ??= { member, key };
      if (!isSameMaster(key, first.key))
        problems.push(`${member} has a different key with that name than ${first.member}`);
    } else if (!problem) problems.push(`${member} does not have it`);
  }
  if (first && problems.length === 0) return first.key;
  throw new QuorateError('NO_MASTER_KEY', `every member must have master key ${name}: ${problems.join('; ')}`, {
    name,
  });
}

/**
 * Data keys that this member cannot unwrap are skipped and show up in the status. A lost master key must not block
 * switching to a new one.
 */
function* rewrapCommands({ keyring, machine }: Access, id: MasterKeyId): Generator<SecretKeysCommand, void> {
  const master = keyring.master(id);
  const known = keyring.readFile().keys;
  const due = machine.secrets.dataKeys().filter((record) => !isSameMaster(record.master, id));
  while (due.length > 0) {
    const keys = due.splice(0, limits.keysPerRewrap).flatMap((record) => {
      const bytes = known.find((old) => isSameMaster(old.id, record.master))?.unwrap(record);
      return bytes ? [master.wrap(record, bytes)] : [];
    });
    if (keys.length > 0) yield { kind: 'secretKeys', action: 'rewrap', keys };
  }
}

function statusOf({ replica, revision, machine }: Access, files: KeyFiles): SecretStatusResponseIn {
  const { master } = machine.secrets;
  const wrapping = machine.secrets.dataKeys().map((record) => record.master);
  const members = [...files.responses];
  const mentioned = [...(master ? [master] : []), ...wrapping, ...members.flatMap(([, { keys }]) => keys)];
  const distinct = new Map(mentioned.map((id) => [`${id.name} ${id.fingerprint}`, id]));
  const keys = [...distinct]
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([, id]) => {
      const isThisKey = (other: MasterKeyId | undefined) => isSameMaster(id, other);
      const lacking = members.flatMap(([member, file]) => (file.keys.some(isThisKey) ? [] : [member]));
      const missingOn = [...lacking, ...files.unreachable].sort();
      return { ...id, inUse: isThisKey(master), dataKeys: wrapping.filter(isThisKey).length, missingOn };
    });
  return { header: headerOf(replica, revision), keys, problems: problemsOf(files) };
}

function problemsOf({ responses, unreachable }: KeyFiles): string[] {
  const unread = [...responses].flatMap(([member, { problem }]) => (problem ? [`${member}: ${problem}`] : []));
  return [...unread, ...unreachable.map((member) => `${member} did not respond`)].sort();
}
