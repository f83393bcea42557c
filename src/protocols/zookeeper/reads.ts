/**
 * ZooKeeper reads, served from this member's local state. A watch is set in the same event loop turn that writes the
 * reply, so its event cannot arrive first.
 */

import type { Key } from '../../base/ids.js';
import { limits } from '../../base/limits.js';
import { prefixEnd } from '../../base/ranges.js';
import type { ZnodesView } from '../../core/machine/views.js';
import { instanceZnodeOf } from '../../core/machine/znodes/discovery/paths.js';
import { need, type RequiredPermission } from '../../core/model/grant.js';
import { statOf, type Znode, ZnodeCode } from '../../core/model/znode.js';
import { type AclEntry, Permission, permits, READ_ONLY_ACL } from '../../core/model/znode-acl.js';
import { childPrefix, ROOT } from '../../core/model/znode-path.js';
import { JuteError, type JuteReader } from '../../foreign/zookeeper/reader.js';
import {
  beginPart,
  endParts,
  Op,
  readParts,
  writeAcl,
  writeFailedPart,
  writeStat,
} from '../../foreign/zookeeper/records.js';
import type { Caller } from '../../server/call/caller.js';
import { noteReader } from '../../server/registry/note-reader.js';
import type { Client } from './context.js';
import { nameIn } from './credentials.js';
import { isListed, needForDerived, needToRead, needToSee, sees } from './permissions.js';
import type { Read } from './request.js';
import { Watch } from './watches.js';

/** Returns undefined if the operation is not a read. */
export function decodeRead(op: number, input: JuteReader, client: Client): Read | undefined {
  switch (op) {
    case Op.exists:
    case Op.getData:
    case Op.getChildren:
    case Op.getChildren2:
      return new NodeRead(client, op, input.path(), input.bool());
    case Op.getAcl:
    case Op.getAllChildrenNumber:
      return new NodeRead(client, op, input.path(), false);
    case Op.multiRead:
      return multiRead(input, client);
    case Op.getEphemerals:
      return ephemerals(input.path(), client);
    case Op.whoAmI:
      return whoAmI(client);
    case Op.getRequestLimit:
      return client.mayImport ? requestLimit(client) : undefined;
    default:
      return undefined;
  }
}

class NodeRead implements Read {
  readonly kind = 'read';

  constructor(
    private readonly client: Client,
    private readonly op: number,
    private readonly path: Key,
    private readonly watches: boolean,
    /**
     * Caches child lists across the parts of a multiRead. Children that the caller may not see take time to filter but
     * add no bytes, so the reply size limit does not bound the cost of listing them repeatedly.
     */
    private readonly listed?: Map<Key, readonly Key[]>,
  ) {}

  private get tree(): ZnodesView {
    return this.client.credentials.caller.machine.znodes;
  }

  needs(caller: Caller): readonly RequiredPermission[] {
    const { op, path } = this;
    if (op === Op.getAllChildrenNumber) return [need.keys('read', childPrefix(path), prefixEnd(childPrefix(path)))];
    const own = op === Op.getData || op === Op.getAcl ? needToRead(path) : needToSee(caller, path);
    const derived = needForDerived(caller, path);
    return derived ? [own, derived] : [own];
  }

  writeReply(): ZnodeCode {
    const node = this.find();
    if (typeof node === 'number') return node;
    this.write(node);
    return ZnodeCode.ok;
  }

  writeReplyPart(): void {
    const node = this.find();
    if (typeof node === 'number') writeFailedPart(this.client.out, node);
    else {
      beginPart(this.client.out, this.op);
      this.write(node);
    }
  }

  /** Looks up the znode, checks its ACL, and sets the watch if one was requested. */
  private find(): Znode | ZnodeCode {
    const { op, path, client } = this;
    // Among reads, ZooKeeper validates the path only for exists.
    if (op === Op.exists && path.includes('\0')) return ZnodeCode.badArguments;
    // The owner of a hidden znode is told that it exists, or Curator's PersistentNode would create it in a loop.
    const node = this.tree.read(path, op === Op.exists ? client.session.id : undefined);
    if (op !== Op.exists) {
      if (!node) return ZnodeCode.noNode;
      const enough = op === Op.getAcl ? Permission.read | Permission.admin : Permission.read;
      if (!permits(node.record.acl, enough, client.credentials.identities)) return ZnodeCode.noAuth;
    }
    if (this.watches) client.watcher.add(path, op === Op.exists || op === Op.getData ? Watch.data : Watch.children);
    return node ?? ZnodeCode.noNode;
  }

  private write(node: Znode): void {
    const { op, path, tree } = this;
    const { out, credentials } = this.client;
    if (op === Op.getAllChildrenNumber) out.int(descendants(tree, path) - hiddenBelow(tree, path));
    if (op === Op.getChildren || op === Op.getChildren2) this.writeChildren();
    if (op === Op.getAllChildrenNumber || op === Op.getChildren) return;
    const data = tree.dataOf(path, node);
    const acl = node.record.link?.kind === 'derived' ? READ_ONLY_ACL : node.record.acl;
    if (op === Op.getData) out.bytes(data);
    if (op === Op.getAcl) writeAcl(out, permits(acl, Permission.admin, credentials.identities) ? acl : acl.map(masked));
    writeStat(out, statOf(node, data?.length ?? 0));
  }

  private writeChildren(): void {
    const { path, listed } = this;
    const { out } = this.client;
    const prefix = childPrefix(path);
    const children = listed?.get(path) ?? this.visibleChildren(prefix);
    listed?.set(path, children);
    const { caller } = this.client.credentials;
    const znode = instanceZnodeOf(caller.machine.basePaths, `${prefix}any` as Key);
    if (znode) noteReader(caller, znode, { protocol: 'ZooKeeper', pollMs: 'observed', waits: this.watches });
    out.list(children, (child) => {
      if (out.messageBytes <= this.client.limits.zookeeperReplyBytes) out.path(child, prefix.length);
    });
  }

  private visibleChildren(prefix: Key): Key[] {
    const { caller } = this.client.credentials;
    const { children, records } = this.tree;
    const stored = [...children.of(this.path)];
    const all = records.links.isEmpty ? stored : stored.filter((child) => isListed(caller, child));
    const seesAll = caller.permissions.allows(need.keys('read', prefix, prefixEnd(prefix)));
    return seesAll ? all : all.filter((child) => sees(caller, child));
  }
}

function masked(entry: AclEntry): AclEntry {
  return entry.scheme === 'digest' ? { ...entry, id: `${nameIn(entry.id)}:x` } : entry;
}

function descendants(tree: ZnodesView, path: Key): number {
  if (path === ROOT) return tree.children.size;
  let count = 0;
  for (const child of tree.children.of(path)) count += 1 + descendants(tree, child);
  return count;
}

function hiddenBelow(tree: ZnodesView, path: Key): number {
  let count = 0;
  for (const [parent, hidden] of tree.records.links.hidden)
    if (childPrefix(parent).startsWith(childPrefix(path))) count += hidden;
  return count;
}

function multiRead(input: JuteReader, client: Client): Read {
  const { out } = client;
  const listed = new Map<Key, readonly Key[]>();
  const parts = readParts(input, (op) => {
    if (op !== Op.getData && op !== Op.getChildren) throw new JuteError('a multiRead may contain only reads');
    return new NodeRead(client, op, input.path(), input.bool(), listed);
  });
  if (parts.length > limits.zookeeperMultiOperations) throw new JuteError('the multi request is too large');
  return {
    kind: 'read',
    needs: (caller) => [need.status, ...parts.flatMap((part) => part.needs(caller))],
    writeReply() {
      for (const part of parts) if (out.messageBytes <= client.limits.zookeeperReplyBytes) part.writeReplyPart();
      endParts(out);
      return ZnodeCode.ok;
    },
  };
}

function ephemerals(prefix: Key, { credentials, session, out }: Client): Read {
  return {
    kind: 'read',
    needs: () => [need.status],
    writeReply() {
      const { caller } = credentials;
      const { machine } = caller;
      const keys = machine.lease(session.id)?.keys ?? [];
      const paths = keys.filter((key) => key.startsWith(prefix) && machine.znodes.get(key) && sees(caller, key));
      out.list(paths, (path) => out.path(path));
      return ZnodeCode.ok;
    },
  };
}

function requestLimit(client: Client): Read {
  return {
    kind: 'read',
    needs: () => [need.status],
    writeReply() {
      client.out.int(client.limits.zookeeperRequestBytes);
      return ZnodeCode.ok;
    },
  };
}

function whoAmI({ credentials, out }: Client): Read {
  return {
    kind: 'read',
    needs: () => [],
    writeReply() {
      out.list(credentials.shown, ({ scheme, id }) => out.text(scheme).text(scheme === 'digest' ? nameIn(id) : id));
      return ZnodeCode.ok;
    },
  };
}
