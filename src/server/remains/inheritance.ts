/** Finds the layers whose values reach a document, directly or through other layers. */
import type { StateMachine } from '../../core/machine/state-machine.js';
import { type DocumentName, fullName } from '../../core/model/config-keys.js';
import { type NamedGrant, need } from '../../core/model/grant.js';
import type { Permissions } from '../../core/model/permissions.js';

export function readOf({ namespace, key }: DocumentName): NamedGrant {
  return need.document('read', namespace, key);
}

/** Returns the layers, and all their layers. */
export function withAncestors({ rules }: StateMachine, layers: readonly DocumentName[]): DocumentName[] {
  const found = new Map(layers.map((each) => [fullName(each), each]));
  for (const layer of found.values()) for (const each of rules.layersOf(layer) ?? []) found.set(fullName(each), each);
  return [...found.values()];
}

/** Returns the layers that a reader of the document may not read, or none if it cannot read the document either. */
export function unreadableLayers(
  reader: Permissions,
  document: DocumentName,
  layers: readonly DocumentName[],
): DocumentName[] {
  return reader.allows(readOf(document)) ? layers.filter((each) => !reader.allows(readOf(each))) : [];
}
