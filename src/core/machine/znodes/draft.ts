import { type Key, type LeaseId, NO_LEASE } from '../../../base/ids.js';
import { copyOfRecord, EventType, newRecord, type ZnodeEvent, type ZnodeRecord } from '../../model/znode.js';
import { parentOf } from '../../model/znode-path.js';
import { EMPTY_VALUE } from '../kv/values.js';
import type { Parts } from '../parts.js';
import { checkReplacementQuota, demandOf } from '../quotas/demand.js';
import { bytesOfAcl } from '../quotas/storage-usage.js';
import type { ErrorResult } from '../types.js';
import { stampChildCreated, stampChildDeleted, stampData } from './stamps.js';

export interface DraftNode {
  readonly path: Key;
  readonly record: ZnodeRecord;
  readonly owner: LeaseId;
  children: number;
  state: 'read' | 'changed' | 'created' | 'deleted';
  /** The value to put, or undefined to leave the key unchanged. */
  value: Uint8Array | undefined;
}

/**
 * A transaction's working copy of the znode tree. Nothing changes until commit(), which writes each key once, because a
 * revision can hold only one version of a key.
 */
export class Draft {
  private readonly nodes = new Map<Key, DraftNode>();
  private readonly events: ZnodeEvent[] = [];
  private readonly deleted: Key[] = [];
  private readonly zxid: number;

  constructor(private readonly parts: Parts) {
    this.zxid = parts.keys.revision + 1;
  }

  get(path: Key): DraftNode | undefined {
    const known = this.nodes.get(path);
    if (known) return known.state === 'deleted' ? undefined : known;
    const found = this.parts.znodes.get(path);
    if (!found) return undefined;
    const { record, owner, children } = found;
    const node: DraftNode = { path, record: copyOfRecord(record), owner, children, state: 'read', value: undefined };
    // Without a metadata record, the znode's last child change (pzxid) is unknown. Assume the current revision, or a
    // reconnecting watch could miss the change.
    if (!this.parts.znodes.records.get(path)) node.record.pzxid = this.parts.keys.revision;
    this.nodes.set(path, node);
    return node;
  }

  valueOf(node: DraftNode): Uint8Array {
    return node.value ?? this.parts.znodes.dataOf(node.path, node) ?? EMPTY_VALUE;
  }

  /** Marks the node as changed and returns its mutable record. */
  edit(node: DraftNode): ZnodeRecord {
    if (node.state === 'read') node.state = 'changed';
    return node.record;
  }

  create(
    parent: DraftNode,
    path: Key,
    { data, acl }: { readonly data: Uint8Array | null; readonly acl: ZnodeRecord['acl'] },
    owner = NO_LEASE,
  ): DraftNode {
    const record = newRecord(this.zxid, this.parts.wallMs);
    record.acl = acl;
    record.isNull = data === null;
    const node: DraftNode = { path, record, owner, children: 0, state: 'created', value: data ?? EMPTY_VALUE };
    this.nodes.set(path, node);
    parent.children++;
    stampChildCreated(this.edit(parent), this.zxid);
    this.addEvent(EventType.created, node, parent);
    return node;
  }

  setData(node: DraftNode, data: Uint8Array | null): void {
    stampData(this.edit(node), this.zxid, this.parts);
    node.record.isNull = data === null;
    node.value = data ?? EMPTY_VALUE;
    this.addEvent(EventType.dataChanged, node);
  }

  delete(parent: DraftNode, node: DraftNode): void {
    node.state = 'deleted';
    this.deleted.push(node.path);
    parent.children--;
    stampChildDeleted(this.edit(parent), this.zxid, this.parts);
    this.addEvent(EventType.deleted, node, parent);
  }

  /** Returns the error if the values, ACLs and instances that commit() would write exceed a quota. */
  checkQuota(): ErrorResult | undefined {
    const demand = demandOf(this.parts);
    if (!demand) return undefined;
    const { discovery, keys } = this.parts;
    const replaced: { key: Key; json: Uint8Array }[] = [];
    for (const { path, state, value, record } of this.nodes.values()) {
      if (state === 'read' || state === 'deleted') continue;
      if (value) demand.put(path, value.length);
      const aclGrowth = bytesOfAcl(record.acl) - bytesOfAcl(this.parts.znodes.records.get(path)?.acl);
      if (aclGrowth > 0) demand.attach(path, aclGrowth);
      const registration = value && discovery.registrationOf(path, value);
      if (!registration || !discovery.allows('register', registration.instance)) continue;
      const { instance: key, json } = registration;
      if (keys.index.get(key)?.live) replaced.push({ key, json });
      else demand.put(key, json.length);
    }
    return demand.check() ?? checkReplacementQuota(this.parts, replaced);
  }

  commit(): void {
    const { keys, znodes } = this.parts;
    znodes.unobserved(() => {
      for (const node of this.nodes.values()) this.writeKey(node);
    });
    for (const node of this.nodes.values()) this.writeRecord(node);
    for (const event of this.events) znodes.emit(event);
    for (const path of this.deleted) {
      // Remove a parent that existed only because of the deleted znode. Skip it if it was deleted too and so has no
      // record.
      if (znodes.records.get(parentOf(path))) znodes.prune(parentOf(path), keys.latestRevision);
    }
    // Commit last, because discovery then needs the updated tree.
    keys.commit();
  }

  private writeKey({ path, state, value, owner }: DraftNode): void {
    const { keys } = this.parts;
    if (state === 'deleted') {
      const entry = keys.index.get(path);
      if (entry?.live) keys.delete(path, entry);
    } else if (value) keys.put(path, value, owner);
  }

  private writeRecord({ path, state, record }: DraftNode): void {
    const { records, children } = this.parts.znodes;
    if (state === 'read') return;
    if (state === 'deleted') {
      records.delete(path);
      children.delete(path);
      return;
    }
    // A child that was created and deleted in the same multi created no revision, so cap the parent's last child change
    // (pzxid) at the current revision.
    record.pzxid = Math.min(record.pzxid, this.parts.keys.latestRevision);
    records.set(path, record);
    if (state === 'created') children.add(path);
  }

  private addEvent(type: EventType, { path, record }: DraftNode, parent?: DraftNode): void {
    const { acl, link } = record;
    const derivedFrom = link?.kind === 'derived' ? link.instance : undefined;
    if (link?.kind !== 'hidden') this.events.push({ type, path, acl, parentAcl: parent?.record.acl, derivedFrom });
  }
}
