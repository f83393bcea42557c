import { isDeepStrictEqual } from 'node:util';
import { type Key, NO_LEASE } from '../../../base/ids.js';
import type { Stat } from '../../../core/model/znode.js';
import { fitsLimits, isKnownIdentity } from '../../../core/model/znode-acl.js';
import { isBuiltIn, isPath, isReservedPath, parentOf, ROOT } from '../../../core/model/znode-path.js';
import { CommandError, CommandExit, exitCodeOf } from '../../exit-codes.js';
import { counted } from '../../table.js';
import { Listing } from '../listing.js';
import { type CopiedNode, shownPath, type ZooKeeperServer } from './zookeeper-server.js';

const concurrency = 128;
/** Fixed overhead of a restore request (header, lengths and Stat), and of each ACL entry in it. */
const requestBytes = 88;
const entryBytes = 12;
const quotaRoot = '/zookeeper/quota' as Key;

type StatOnly = Pick<CopiedNode, 'stat'>;

export interface TreeCheck {
  /** Nodes that have changed in ZooKeeper or in the cluster since they were copied. */
  readonly differing: Listing;
  /** Source nodes whose child count is higher than the number of children that ZooKeeper lists for them. */
  readonly hidden: Listing;
  /** Subtrees that only the cluster has. They were deleted at the source after an earlier run, or created here. */
  readonly extra: Listing;
  /** Subtrees that only the cluster has, and that no import can have written. */
  readonly others: Listing;
}

/** Copies a tree level by level, parents first. */
export class TreeCopy {
  readonly ephemeral = new Listing();
  /** Nodes whose ACL uses a scheme that the cluster does not support. */
  readonly foreignAcls = new Listing();
  /** Nodes that the cluster cannot store. Their subtrees are skipped too. */
  readonly unfit = new Listing();
  readonly quotas = new Listing();
  private readonly copied = new Map<Key, Stat>();
  /** The children that the source listed for each parent. */
  private readonly listed = new Map<Key, readonly Key[]>();

  constructor(
    private readonly source: ZooKeeperServer,
    private readonly cluster: ZooKeeperServer,
    private readonly onProgress: (nodes: number) => void,
  ) {}

  get nodes(): number {
    return this.copied.size;
  }

  async run(top: Key): Promise<void> {
    await this.source.sync(top);
    if (!(await this.source.stat(top)))
      throw new CommandError(`node ${shownPath(top)} does not exist in ZooKeeper`, CommandExit.NOT_FOUND);
    await this.addMissing(parentOf(top));
    if (top === ROOT) await this.listQuotas();
    for (let level = [top]; level.length > 0; ) level = (await inGroups(level, (path) => this.copy(path))).flat();
  }

  /** Reads ZooKeeper and the cluster again, and compares them in both directions. */
  async check(): Promise<TreeCheck> {
    const result = { differing: new Listing(), hidden: new Listing(), extra: new Listing(), others: new Listing() };
    await Promise.all([this.source.sync(ROOT), this.cluster.sync(ROOT)]);
    await inGroups([...this.copied], async ([path, { cversion }]) => {
      const [original, copy] = await Promise.all([this.source.read(path), this.readCopy(path)]);
      if (!original || !copy || !isEqual(original, copy) || original.stat.cversion !== cversion)
        result.differing.add(shownPath(path));
      else if (original.stat.children > (this.listed.get(path)?.length ?? 0)) result.hidden.add(shownPath(path));
      if (copy && copy.stat.children > 0) await this.findExtraChildren(path, copy.stat, result);
    });
    return result;
  }

  /**
   * Reads a node's copy in the cluster. Without authentication there are no administrators, so a copied ACL may leave
   * only the node's Stat visible.
   */
  private async readCopy(path: Key): Promise<CopiedNode | StatOnly | undefined> {
    try {
      return await this.cluster.read(path);
    } catch (error) {
      ignoreDenial(error);
      const stat = await this.cluster.stat(path);
      return stat && { stat };
    }
  }

  private async findExtraChildren(parent: Key, stat: Stat, { extra, others }: TreeCheck): Promise<void> {
    const isExpected = (path: Key) => this.copied.has(path) || isBuiltIn(path);
    const children = await this.cluster.children(parent).catch(ignoreDenial);
    if (!children) {
      const unexpected = stat.children - (this.listed.get(parent) ?? []).filter(isExpected).length;
      if (unexpected > 0) extra.add(`${counted(unexpected, 'node')} below ${shownPath(parent)}`);
      return;
    }
    const uncopied = children.filter((path) => !isExpected(path));
    await inGroups(uncopied, async (path) => {
      const child = await this.cluster.stat(path);
      if (!child) return;
      // The import cannot have written an ephemeral node, or a key from another protocol, which has no creation time.
      const mayBeImported = child.owner === NO_LEASE && child.ctime !== 0;
      (mayBeImported ? extra : others).add(shownPath(path));
    });
  }

  private async listQuotas(): Promise<void> {
    for (const path of await this.source.children(quotaRoot)) this.quotas.add(shownPath(path));
  }

  private async addMissing(path: Key): Promise<void> {
    if (path === ROOT || (await this.cluster.stat(path))) return;
    await this.addMissing(parentOf(path));
    const node = await this.source.read(path);
    if (node) await this.cluster.restore(node);
  }

  /** Copies one node and returns its children. */
  private async copy(path: Key): Promise<Key[]> {
    const node = path !== ROOT && isBuiltIn(path) ? undefined : await this.source.read(path);
    if (!node) return [];
    if (node.stat.owner !== NO_LEASE) {
      this.ephemeral.add(shownPath(path));
      return [];
    }
    if (!isValid(node) || !(await this.cluster.accepts(requestBytesOf(node)))) {
      this.unfit.add(shownPath(path));
      return [];
    }
    await this.cluster.restore(node);
    if (!node.acl.every(isKnownIdentity)) this.foreignAcls.add(shownPath(path));
    this.copied.set(path, node.stat);
    this.onProgress(this.nodes);
    if (node.stat.children === 0) return [];
    const children = await this.source.children(path);
    this.listed.set(path, children);
    return children;
  }
}

function isValid({ path, acl }: CopiedNode): boolean {
  return isPath(path) && !isReservedPath(path) && fitsLimits(acl);
}

function requestBytesOf({ path, data, acl }: CopiedNode): number {
  const aclBytes = acl.reduce((sum, { scheme, id }) => sum + entryBytes + Buffer.byteLength(scheme + id), 0);
  return requestBytes + path.length + (data?.length ?? 0) + aclBytes;
}

function isEqual(source: CopiedNode, copy: CopiedNode | StatOnly): boolean {
  const fields = ['ctime', 'mtime', 'version', 'aversion', 'dataLength', 'owner'] as const;
  if (fields.some((field) => source.stat[field] !== copy.stat[field])) return false;
  return !('acl' in copy) || isDeepStrictEqual([source.data, source.acl], [copy.data, copy.acl]);
}

function ignoreDenial(error: unknown): undefined {
  if (exitCodeOf(error) !== CommandExit.DENIED) throw error;
}

async function inGroups<T, R>(items: readonly T[], step: (item: T) => Promise<R>): Promise<R[]> {
  const results: R[] = [];
  for (let at = 0; at < items.length; at += concurrency)
    results.push(...(await Promise.all(items.slice(at, at + concurrency).map(step))));
  return results;
}
