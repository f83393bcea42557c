/** The message ZnodeRecord, written by hand: there is one for nearly every write of a ZooKeeper client. */

import type { ZnodeRecord } from '../model/znode.js';
import { OPEN_ACL, unpackedAcl } from '../model/znode-acl.js';
import * as wire from '../proto/gen/internal.js';
import type { RecordBuffer } from './record-buffer.js';

export function writeZnode(out: RecordBuffer, record: Readonly<ZnodeRecord>): void {
  out.numberField(1, record.czxid);
  out.numberField(2, record.mzxid);
  out.numberField(3, record.pzxid);
  out.numberField(4, record.ctime);
  out.numberField(5, record.mtime);
  out.numberField(6, record.version >>> 0);
  out.numberField(7, record.aversion >>> 0);
  out.numberField(8, record.childrenEver);
  out.flagField(9, record.isNull);
  out.flagField(10, record.isContainer);
  out.numberField(11, record.ttlMs);
  out.numberField(12, record.deadline);
  if (record.acl !== OPEN_ACL) out.bytes(wire.ZnodeRecord.encode({ acl: [...record.acl] }));
}

export function decodeZnode(value: Buffer): ZnodeRecord {
  const record = wire.ZnodeRecord.decode(value);
  return {
    czxid: record.czxid,
    mzxid: record.mzxid,
    pzxid: record.pzxid,
    ctime: record.ctime,
    mtime: record.mtime,
    version: record.version | 0,
    aversion: record.aversion | 0,
    childrenEver: record.childrenEver,
    acl: unpackedAcl(record.acl),
    isNull: record.isNull,
    isContainer: record.isContainer,
    ttlMs: record.ttlMs,
    deadline: record.deadline,
  };
}
