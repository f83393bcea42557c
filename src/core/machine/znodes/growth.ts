/** Estimates the memory that operations on znodes would add if all of them succeeded. */
import type { Key } from '../../../base/ids.js';
import type { ZnodeOperation } from '../../model/znode.js';
import { OPEN_ACL } from '../../model/znode-acl.js';
import { parentOf } from '../../model/znode-path.js';
import { CHILD_BYTES, memoryOfKey, memoryOfZnode, PARENT_BYTES } from '../footprint.js';
import type { Growth, GrowthKind } from '../growth.js';
import type { Parts } from '../parts.js';
import { growthOfDiscovery } from './discovery/growth.js';

export function growthOfOperations(parts: Parts, operations: readonly ZnodeOperation[]): Growth {
  const { znodes } = parts;
  const recordBytes = (path: Key): number => {
    const record = znodes.records.get(path);
    return record ? memoryOfZnode(path, record.acl) : 0;
  };
  const parents = new Set<Key>();
  let kind: GrowthKind = 'none';
  let bytes = 0;
  let surcharge = 0;
  for (const operation of operations) {
    const { path } = operation;
    if (operation.kind === 'create' || operation.kind === 'restore') {
      kind = 'new';
      bytes += memoryOfKey(path) + CHILD_BYTES + memoryOfZnode(path, operation.acl);
      parents.add(parentOf(path));
    } else if (operation.kind === 'setData' || operation.kind === 'setAcl') {
      const acl = operation.kind === 'setAcl' ? operation.acl : (znodes.records.get(path)?.acl ?? OPEN_ACL);
      bytes += Math.max(0, memoryOfZnode(path, acl) - recordBytes(path));
      if (kind === 'none') kind = 'change';
    }
    if (!('data' in operation)) continue;
    const derived = growthOfDiscovery(parts, path, operation.data);
    bytes += derived.bytes;
    surcharge += derived.surcharge;
    if (derived.bytes > 0) kind = 'new';
  }
  for (const parent of parents) if (znodes.children.of(parent).size === 0) bytes += PARENT_BYTES + parent.length;
  return { kind, bytes, surcharge };
}
