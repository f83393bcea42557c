/** Consecutive writes from one ZooKeeper session. Each is a separate transaction with its own revision and result. */
import { present } from '../../../base/assert.js';
import { asBuffer } from '../../../base/bytes.js';
import { keyBytes, keyOf, type LeaseId } from '../../../base/ids.js';
import type { ZnodeOperation as Message, ZnodeOperationIn as MessageIn } from '../../../wire/proto/gen/internal.js';
import { permissionOf, type ZnodeCode, type ZnodeOperation } from '../../model/znode.js';
import { packedAcl, unpackedAcl, type ZnodeIdentity } from '../../model/znode-acl.js';
import { undoOfInstance } from '../changes/undo-rules.js';
import { scopes } from '../gate.js';
import { leaseNotFound } from '../leases/grant.js';
import { growthOfOperations } from '../znodes/growth.js';
import { Transaction } from '../znodes/transaction.js';
import type { CommandType } from './command-type.js';

export interface ZnodeWriteCommand {
  readonly kind: 'znodeWrite';
  readonly session: LeaseId;
  /** The session's connection counter, which fences off delayed writes from earlier connections. See SessionState. */
  readonly epoch: number;
  /** The session's identities, for ACL checks. */
  readonly identities: readonly ZnodeIdentity[];
  readonly transactions: readonly (readonly ZnodeOperation[])[];
}

export const znodeWrite: CommandType<'znodeWrite', ZnodeWriteCommand> = {
  toMessage: ({ session, epoch, identities, transactions }) => ({
    count: transactions.reduce((sum, { length }) => sum + Math.max(1, length), 0),
    session,
    epoch,
    identities: [...identities],
    transactions: transactions.map((operations) => ({ operations: operations.map(operationToMessage) })),
  }),
  fromMessage: ({ session, epoch, identities, transactions }) => ({
    kind: 'znodeWrite',
    session: session as LeaseId,
    epoch,
    identities,
    transactions: transactions.map(({ operations }) => operations.map(operationFromMessage)),
  }),
  scope: scopes.noNamespace,
  timeline: { entries: ['deployment', 'drain', 'instance'], omits: ['rawKeys', 'registrations'] },
  undo: undoOfInstance,
  apply(parts, command, detail) {
    const { session, epoch, transactions } = command;
    if (parts.leases.get(session)?.session?.epoch !== epoch) return leaseNotFound(session);
    // Make sure that the znode tree is built: corruption recovery may have salvaged the session but no znode records.
    parts.znodes.activate();
    const outcomes = transactions.map((operations) => {
      // An import's operation is always alone in its transaction.
      const [first] = operations;
      if (first?.kind === 'restore' && first.zxids) parts.keys.skipTo(first.zxids.floor);
      return new Transaction(parts, command).run(operations, detail);
    });
    return { kind: 'znodeWrite', outcomes };
  },
  missingPermission(permissions, { transactions }) {
    for (const operations of transactions) {
      const error = operations.find((operation) => !permissions.allows(permissionOf(operation)));
      if (error) return permissionOf(error);
    }
    return undefined;
  },
  growth: (parts, { transactions }) => growthOfOperations(parts, transactions.flat()),
};

/** The index of each kind is its number in the log format. */
const kinds = ['create', 'delete', 'check', 'setData', 'setAcl', 'restore', 'invalid'] as const;

function operationToMessage(operation: ZnodeOperation): MessageIn {
  const message: MessageIn = { kind: kinds.indexOf(operation.kind), path: keyBytes(operation.path) };
  if ('data' in operation && operation.data) message.data = asBuffer(operation.data);
  if ('version' in operation) message.version = operation.version;
  if ('acl' in operation) message.acl = packedAcl(operation.acl);
  if (operation.kind === 'create') {
    message.flags = operation.flags;
    message.ttlMs = operation.ttlMs;
  } else if (operation.kind === 'restore') {
    message.history = operation.history;
    message.zxids = operation.zxids;
  } else if (operation.kind === 'invalid') message.code = operation.code;
  return message;
}

function operationFromMessage(message: Message): ZnodeOperation {
  const kind = present(kinds[message.kind], 'unknown znode operation kind in the log');
  const path = keyOf(message.path);
  const data = message.data ?? null;
  switch (kind) {
    case 'create':
      return { kind, path, data, acl: unpackedAcl(message.acl), flags: message.flags, ttlMs: message.ttlMs };
    case 'delete':
    case 'check':
      return { kind, path, version: message.version };
    case 'setData':
      return { kind, path, data, version: message.version };
    case 'setAcl':
      return { kind, path, acl: unpackedAcl(message.acl), version: message.version };
    case 'restore': {
      const { ctime, mtime, version, aversion, childrenEver } = present(
        message.history ?? undefined,
        'a restore operation must contain a history',
      );
      const history = { ctime, mtime, version, aversion, childrenEver };
      return { kind, path, data, acl: unpackedAcl(message.acl), history, zxids: message.zxids ?? undefined };
    }
    case 'invalid':
      return { kind, path, code: message.code as ZnodeCode };
  }
}
