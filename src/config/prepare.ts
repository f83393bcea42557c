/** From what a caller wishes to what the log carries. */

import type { Machine } from '../machine/machine.js';
import { type Publication, withKeptTypes } from '../model/publication.js';
import type { Access } from '../server/access.js';
import { type Merged, mergeAndCheck } from './merge-and-check.js';
import { markSecrets, mayBeSecret, seal } from './seal.js';
import type { Wish, WishedChange } from './wish.js';

export interface Prepared extends Publication {
  /** For the answer; the log does not have it. */
  readonly merged?: Merged[];
}

/** False: it goes into the log as it is. Should the member lag and be wrong, the machine says so. */
export function needsPreparing(machine: Machine, change: WishedChange): boolean {
  if (mayBeSecret(machine, change)) return true;
  const { rules } = machine;
  if (change.content !== 'delete' && change.content.part === 'own') return true;
  return !rules.isEmpty && (rules.checkedSince(change) > 0 || rules.mergedAt(change) > 0);
}

/** By the state that the member has when this is called. */
export async function prepare(call: Access, wish: Wish): Promise<Prepared> {
  const preparedAt = call.revision;
  const { changes, merged } = await mergeAndCheck(call, markSecrets(call, withKeptTypes(wish, call.machine).changes));
  return { ...wish, changes: await seal(call, changes), preparedAt, merged };
}
