/** IDs are derived from names, so members need no coordination to agree on them. */
import { createHash } from 'node:crypto';
import type { ClusterId, MemberId } from '../../base/ids.js';

/** The cluster ID: 48 bits of the SHA-256 of its name, never 0. */
export function clusterIdOf(clusterName: string): ClusterId {
  return digest48(`cluster\0${clusterName}`) as ClusterId;
}

/** The member ID: 48 bits of the SHA-256 of the cluster and member names, never 0. */
export function memberIdOf(clusterName: string, memberName: string): MemberId {
  return digest48(`member\0${clusterName}\0${memberName}`) as MemberId;
}

/** The ID of a restore (core/model/era.ts). */
export function restoreIdOf(seed: string): number {
  return digest48(`restore\0${seed}`);
}

/** Hashes a text to a nonzero 48-bit ID, which fits a JavaScript number and every int64 field of the wire formats. */
function digest48(text: string): number {
  return createHash('sha256').update(text, 'utf8').digest().readUIntBE(0, 6) || 1;
}
