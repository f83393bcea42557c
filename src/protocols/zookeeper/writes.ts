/** Decodes ZooKeeper writes into state machine operations, and encodes their outcomes as replies. */
import type { Key } from '../../base/ids.js';
import { limits } from '../../base/limits.js';
import type { ZnodeOutcome, ZnodeWritten } from '../../core/machine/types.js';
import { CreateFlag, historyOf, type SourceZxids, ZnodeCode, type ZnodeOperation } from '../../core/model/znode.js';
import { fitsLimits, OPEN_ACL, resolvedAcl } from '../../core/model/znode-acl.js';
import { hasParentPath, isPath } from '../../core/model/znode-path.js';
import { JuteError, type JuteReader } from '../../foreign/zookeeper/reader.js';
import {
  beginPart,
  endParts,
  Op,
  readAcl,
  readParts,
  readStat,
  writeFailedPart,
  writeStat,
} from '../../foreign/zookeeper/records.js';
import type { JuteWriter } from '../../foreign/zookeeper/writer.js';
import type { Client } from './context.js';
import type { Body, Write } from './request.js';

const { ephemeral, sequential, container } = CreateFlag;
/** Create flags indexed by ZooKeeper's create mode. The last two modes have a TTL. */
const flagsOfMode = [0, ephemeral, sequential, ephemeral | sequential, container, 0, sequential];
const firstTtlMode = 5;
const maxTtlMs = 2 ** 40 - 1;
const creates: readonly number[] = [Op.create, Op.create2, Op.createContainer, Op.createTtl];
/** The encoding overhead of one operation or ACL entry: tags, lengths and numbers. */
const overheadBytes = 32;

/** Returns undefined if the operation is not a write. */
export function decodeWrite(op: number, input: JuteReader, client: Client): Body | undefined {
  if (op === Op.multi) return decodeMulti(input, client);
  const operation = decodeSingle(op, input, client);
  if (operation?.kind === 'invalid') return { kind: 'settled', code: operation.code };
  return operation && { kind: 'write', isMulti: false, operations: [operation], ops: [op], bytes: bytesOf(operation) };
}

function decodeMulti(input: JuteReader, client: Client): Body {
  const ops: number[] = [];
  // An `auth` entry in an ACL expands to all of the client's identities, so a multi can outgrow its request.
  const maxBytes = Math.max(
    limits.bulkBytes,
    client.limits.zookeeperRequestBytes + limits.zookeeperMultiOperations * overheadBytes,
  );
  let bytes = 0;
  const operations = readParts(input, (op) => {
    const operation = decodePart(op, input, client);
    if (!operation) throw new JuteError('a multi may contain only writes');
    bytes += bytesOf(operation);
    if (ops.push(op) > limits.zookeeperMultiOperations || bytes > maxBytes)
      throw new JuteError('the multi request is too large');
    return operation;
  });
  return { kind: 'write', isMulti: true, operations, ops, bytes };
}

function decodeSingle(op: number, input: JuteReader, client: Client): ZnodeOperation | undefined {
  if (op === Op.setAcl) return decodeSetAcl(input, client);
  return op === Op.restore && client.mayImport ? decodeRestore(input) : decodePart(op, input, client);
}

function decodePart(op: number, input: JuteReader, client: Client): ZnodeOperation | undefined {
  if (op === Op.setData) return { kind: 'setData', path: input.path(), data: input.bytes(), version: input.int() };
  if (op === Op.delete) return { kind: 'delete', path: input.path(), version: input.int() };
  if (op === Op.check) return { kind: 'check', path: input.path(), version: input.int() };
  return creates.includes(op) ? decodeCreate(op, input, client) : undefined;
}

function decodeCreate(op: number, input: JuteReader, { credentials }: Client): ZnodeOperation {
  const path = input.path();
  const data = input.bytes();
  const acl = resolvedAcl(readAcl(input), credentials.own);
  const mode = input.int();
  const ttlMs = op === Op.createTtl ? input.long() : -1;
  const flags = flagsOfMode[mode];
  const isTtlValid = mode >= firstTtlMode ? ttlMs > 0 && ttlMs <= maxTtlMs : ttlMs < 0;
  if (flags === undefined || !isTtlValid || !hasParentPath(path)) return invalid(path, ZnodeCode.badArguments);
  if (!acl) return invalid(path, ZnodeCode.invalidAcl);
  return { kind: 'create', path, data, acl, flags, ttlMs: Math.max(0, ttlMs) };
}

function decodeSetAcl(input: JuteReader, { credentials }: Client): ZnodeOperation {
  const path = input.path();
  const acl = resolvedAcl(readAcl(input), credentials.own);
  const version = input.int();
  if (!isPath(path)) return invalid(path, ZnodeCode.badArguments);
  return acl ? { kind: 'setAcl', path, acl, version } : invalid(path, ZnodeCode.invalidAcl);
}

/** Decodes an imported znode. Unknown ACL schemes are kept. They match no one, so the znode stays protected. */
function decodeRestore(input: JuteReader): ZnodeOperation {
  const [path, data, acl, stat] = [input.path(), input.bytes(), readAcl(input), readStat(input)];
  const history = historyOf(stat);
  const keepsZxids = input.remaining > 0;
  const zxids = keepsZxids
    ? { czxid: stat.czxid, mzxid: stat.mzxid, pzxid: stat.pzxid, floor: input.long() }
    : undefined;
  if (zxids && !areValid(zxids)) return invalid(path, ZnodeCode.badArguments);
  if (![history.ctime, history.mtime].every((time) => time >= 0 && Number.isSafeInteger(time)))
    return invalid(path, ZnodeCode.badArguments);
  return fitsLimits(acl) ? { kind: 'restore', path, data, acl, history, zxids } : invalid(path, ZnodeCode.invalidAcl);
}

function areValid({ czxid, mzxid, pzxid, floor }: SourceZxids): boolean {
  return floor <= limits.importedZxid && [czxid, mzxid, pzxid].every((zxid) => zxid >= 0 && zxid <= floor);
}

function invalid(path: Key, code: ZnodeCode): ZnodeOperation {
  return { kind: 'invalid', path, code };
}

function bytesOf(operation: ZnodeOperation): number {
  let bytes = overheadBytes + operation.path.length;
  if ('data' in operation) bytes += operation.data?.length ?? 0;
  if ('acl' in operation && operation.acl !== OPEN_ACL)
    for (const { scheme, id } of operation.acl) bytes += overheadBytes + Buffer.byteLength(scheme + id);
  return bytes;
}

/** Writes the reply's body and returns the code for its header. A multi reports its failure in the body instead. */
export function encodeWriteReply(out: JuteWriter, { isMulti, ops }: Write, outcome: ZnodeOutcome): ZnodeCode {
  const { code, position, written } = outcome;
  if (!isMulti && code !== ZnodeCode.ok) return code;
  ops.forEach((op, at) => {
    const node = written[at];
    if (node && !isMulti) writeResult(out, op, node);
    else if (node) writeResult(beginPart(out, inMulti(op)), inMulti(op), node);
    else if (at === position) writeFailedPart(out, code);
    else writeFailedPart(out, at < position ? ZnodeCode.ok : ZnodeCode.runtimeInconsistency);
  });
  if (isMulti) endParts(out);
  return ZnodeCode.ok;
}

/** Returns the opcode that ZooKeeper uses for this operation's result inside a multi reply. */
function inMulti(op: number): number {
  if (op === Op.create2) return Op.create;
  return op === Op.createContainer || op === Op.createTtl ? Op.create2 : op;
}

function writeResult(out: JuteWriter, op: number, { path, stat }: ZnodeWritten): void {
  if (creates.includes(op)) out.path(path);
  if (stat && op !== Op.create) writeStat(out, stat);
}
