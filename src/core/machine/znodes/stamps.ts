/** Updates a znode's stat fields after a change. Shared by writes from all protocols. */
import type { ZnodeRecord } from '../../model/znode.js';
import { EMPTY_CONTAINER_MS } from '../bounds.js';

export interface EntryClocks {
  readonly clock: number;
  readonly wallMs: number;
}

export function stampData(record: ZnodeRecord, zxid: number, { clock, wallMs }: EntryClocks): void {
  record.mzxid = zxid;
  record.mtime = wallMs;
  record.version = (record.version + 1) | 0;
  record.isNull = false;
  if (record.ttlMs > 0) record.deadline = clock + record.ttlMs;
}

export function stampChildCreated(record: ZnodeRecord, zxid: number): void {
  record.pzxid = zxid;
  record.childrenEver++;
}

export function stampChildDeleted(record: ZnodeRecord, zxid: number, { clock }: EntryClocks): void {
  record.pzxid = zxid;
  if (record.isContainer) record.deadline = clock + EMPTY_CONTAINER_MS;
}
