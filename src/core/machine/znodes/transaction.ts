/** ZooKeeper's write semantics. Checks run in the same order as in ZooKeeper, so the same error takes precedence. */
import { type Key, type LeaseId, NO_LEASE } from '../../../base/ids.js';
import {
  ANY_VERSION,
  CreateFlag,
  type SourceZxids,
  statOf,
  ZnodeCode,
  type ZnodeOperation,
} from '../../model/znode.js';
import { Permission, permits, type ZnodeIdentity } from '../../model/znode-acl.js';
import { hasParentPath, isBuiltIn, isPath, isReservedPath, parentOf } from '../../model/znode-path.js';
import { EMPTY_VALUE } from '../kv/values.js';
import type { Parts } from '../parts.js';
import type { ZnodeOutcome, ZnodeWritten } from '../types.js';
import { Draft, type DraftNode } from './draft.js';

type Operation<Kind> = ZnodeOperation & { readonly kind: Kind };
/** The node that was written, or an error code. */
type Step = DraftNode | ZnodeCode;

interface Author {
  readonly session: LeaseId;
  readonly identities: readonly ZnodeIdentity[];
}

/** A single write or a multi. Its operations are applied atomically in one revision. */
export class Transaction {
  private readonly draft: Draft;
  private isSingle = false;

  constructor(
    private readonly parts: Parts,
    private readonly author: Author,
  ) {
    this.draft = new Draft(parts);
  }

  /** @param detail true if a caller on this member needs the resulting paths and stats */
  run(operations: readonly ZnodeOperation[], detail: boolean): ZnodeOutcome {
    const { draft, parts } = this;
    const written: ZnodeWritten[] = [];
    this.isSingle = operations.length === 1;
    let position = 0;
    for (const operation of operations) {
      const node = this.step(operation);
      if (typeof node === 'number') return { code: node, position, written: [], revision: parts.keys.revision };
      position++;
      if (!detail) continue;
      const hasStat = operation.kind !== 'delete' && operation.kind !== 'check';
      written.push({ path: node.path, stat: hasStat ? statOf(node, draft.valueOf(node).length) : undefined });
    }
    const message = draft.checkQuota()?.message;
    if (message !== undefined) {
      const first = operations.findIndex((operation) => 'data' in operation || 'acl' in operation);
      return { code: ZnodeCode.quotaExceeded, message, position: first, written: [], revision: parts.keys.revision };
    }
    draft.commit();
    return { code: ZnodeCode.ok, position, written, revision: parts.keys.revision };
  }

  private step(operation: ZnodeOperation): Step {
    switch (operation.kind) {
      case 'create':
        return this.create(operation);
      case 'delete':
        return this.delete(operation.path, operation.version);
      case 'check':
        return this.expect(operation, Permission.read, 'version');
      case 'setData':
        return this.setData(operation);
      case 'setAcl':
        return this.setAcl(operation);
      case 'restore':
        return this.restore(operation);
      case 'invalid':
        return operation.code;
    }
  }

  private create(operation: Operation<'create'>): Step {
    const { flags, ttlMs } = operation;
    const parent = this.parentFor(operation.path, Permission.create);
    if (typeof parent === 'number') return parent;
    const path = flags & CreateFlag.sequential ? numbered(operation.path, parent.record.childrenEver) : operation.path;
    if (!isPath(path)) return ZnodeCode.badArguments;
    const existing = this.draft.get(path);
    if (existing && !this.replacesDerived(existing, operation.data)) return ZnodeCode.nodeExists;
    if (isReservedPath(path)) return ZnodeCode.noAuth;
    if (parent.owner !== NO_LEASE) return ZnodeCode.noChildrenForEphemerals;
    if (existing) this.draft.delete(parent, existing);
    const owner = flags & CreateFlag.ephemeral ? this.author.session : NO_LEASE;
    const node = this.draft.create(parent, path, operation, owner);
    node.record.isContainer = (flags & CreateFlag.container) !== 0;
    node.record.ttlMs = ttlMs;
    if (ttlMs > 0) node.record.deadline = this.parts.clock + ttlMs;
    return node;
  }

  /**
   * As in the other protocols, the newest registration of an instance wins. Curator would otherwise fail to start,
   * because it responds to NodeExists by deleting the znode. A multi could delete the new znode again, so it cannot.
   */
  private replacesDerived(node: DraftNode, data: Uint8Array | null): boolean {
    const { discovery } = this.parts;
    const registration = this.isSingle && isDerived(node) ? discovery.registrationOf(node.path, data) : undefined;
    return registration !== undefined && discovery.allows('register', registration.instance);
  }

  private delete(path: Key, version: number): Step {
    const parent = isBuiltIn(path) ? ZnodeCode.badArguments : this.parentFor(path, Permission.delete);
    if (typeof parent === 'number') return parent;
    const node = this.draft.get(path);
    if (!node) return ZnodeCode.noNode;
    if (isDerived(node)) return ZnodeCode.noAuth;
    if (version !== ANY_VERSION && version !== node.record.version) return ZnodeCode.badVersion;
    if (node.children > 0) return ZnodeCode.notEmpty;
    this.draft.delete(parent, node);
    return node;
  }

  private setData(operation: Operation<'setData'>): Step {
    const node = this.expect(operation, Permission.write, 'version');
    if (typeof node === 'number') return node;
    const { link } = node.record;
    if (link && !this.parts.discovery.allows('register', link.instance)) return ZnodeCode.noAuth;
    this.draft.setData(node, operation.data);
    return node;
  }

  private setAcl(operation: Operation<'setAcl'>): Step {
    const node = this.expect(operation, Permission.admin, 'aversion');
    if (typeof node === 'number') return node;
    const record = this.draft.edit(node);
    record.acl = operation.acl;
    record.aversion = (record.aversion + 1) | 0;
    return node;
  }

  private restore(operation: Operation<'restore'>): Step {
    const { draft } = this;
    const { path, data, acl, history, zxids } = operation;
    if (!isPath(path) || isReservedPath(path)) return ZnodeCode.badArguments;
    const node = draft.get(path) ?? this.restoreMissing(operation);
    if (typeof node === 'number') return node;
    if (isDerived(node)) return ZnodeCode.nodeExists;
    if (Buffer.compare(draft.valueOf(node), data ?? EMPTY_VALUE) !== 0) draft.setData(node, data);
    // Never lower the znode's sequence counter, or the name of a sequential child could be reused.
    const childrenEver = Math.max(history.childrenEver, node.record.childrenEver);
    Object.assign(draft.edit(node), history, { acl, childrenEver, isNull: data === null });
    if (zxids) adoptZxids(node, zxids);
    return node;
  }

  private restoreMissing(operation: Operation<'restore'>): Step {
    const parent = this.draft.get(parentOf(operation.path));
    if (!parent) return ZnodeCode.noNode;
    if (parent.owner !== NO_LEASE) return ZnodeCode.noChildrenForEphemerals;
    const { childrenEver } = parent.record;
    const node = this.draft.create(parent, operation.path, operation);
    // Undo the increment of the parent's sequence counter if the counter was imported and so already includes this
    // child.
    if (childrenEver >= parent.children - (isBuiltIn(parent.path) ? 1 : 0)) parent.record.childrenEver = childrenEver;
    return node;
  }

  private parentFor(path: Key, permission: number): Step {
    if (!hasParentPath(path)) return ZnodeCode.badArguments;
    return this.permitted(parentOf(path), permission);
  }

  private expect(
    { path, version }: { readonly path: Key; readonly version: number },
    permission: number,
    counter: 'version' | 'aversion',
  ): Step {
    const node = isPath(path) ? this.permitted(path, permission) : ZnodeCode.badArguments;
    if (typeof node === 'number') return node;
    if (permission !== Permission.read && (isReservedPath(path) || isDerived(node))) return ZnodeCode.noAuth;
    const { link } = node.record;
    if (link?.kind === 'derived' && !this.parts.discovery.allows('read', link.instance)) return ZnodeCode.noAuth;
    return version === ANY_VERSION || version === node.record[counter] ? node : ZnodeCode.badVersion;
  }

  private permitted(path: Key, permission: number): Step {
    const node = this.draft.get(path);
    if (!node) return ZnodeCode.noNode;
    return permits(node.record.acl, permission, this.author.identities) ? node : ZnodeCode.noAuth;
  }
}

/** The mzxid and pzxid of an existing znode are never lowered, or a reconnecting watch could miss a change. */
function adoptZxids({ record, state }: DraftNode, { czxid, mzxid, pzxid }: SourceZxids): void {
  const isNew = state === 'created';
  record.czxid = czxid;
  record.mzxid = isNew ? mzxid : Math.max(mzxid, record.mzxid);
  record.pzxid = isNew ? pzxid : Math.max(pzxid, record.pzxid);
}

function isDerived({ record }: DraftNode): boolean {
  return record.link?.kind === 'derived';
}

/**
 * Appends the sequence number. ZooKeeper's overflows at 2^31, which breaks its locks; this one keeps counting. Uses
 * join() because + would create a V8 rope that retains both halves.
 */
function numbered(prefix: Key, number: number): Key {
  return [prefix, String(number).padStart(10, '0')].join('') as Key;
}
