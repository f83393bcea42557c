import { type Key, NO_LEASE } from '../../../base/ids.js';
import { limits } from '../../../base/limits.js';
import type { Stat } from '../../../model/znode.js';
import { fitsLimits, isKnownIdentity } from '../../../model/znode-acl.js';
import { isBuiltIn, isPath, isSetApart, parentOf, ROOT } from '../../../model/znode-path.js';
import { CommandError, CommandExit } from '../../exit-codes.js';
import { type CopiedNode, shownPath, type ZooKeeperServer } from './zookeeper-server.js';

const atOnce = 128;
/** Header, lengths and Stat of a restore, and numbers of an entry of its ACL. */
const requestBytes = 88;
const entryBytes = 12;

/** Copies a tree level by level, parents first. */
export class TreeCopy {
  ephemeral = 0;
  /** Nodes with an ACL of a scheme that the cluster does not know. */
  foreignAcls = 0;
  /** Nodes that the cluster cannot hold, with all that is below them. */
  readonly unfit: Key[] = [];
  /** What each was like, and how many of its children came along. */
  private readonly copied = new Map<Key, { readonly stat: Stat; children: number }>();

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
      throw new CommandError(`ZooKeeper has no node ${shownPath(top)}`, CommandExit.NOT_FOUND);
    await this.addMissing(parentOf(top));
    for (let level = [top]; level.length > 0; ) level = (await inGroups(level, (path) => this.copy(path))).flat();
  }

  /** @returns nodes that were changed on either side since they were read, and how many the cluster has beside those that were copied */
  async check(): Promise<{ differing: Key[]; others: number }> {
    const differing: Key[] = [];
    let others = 0;
    await this.source.sync(ROOT);
    await inGroups([...this.copied], async ([path, { stat, children }]) => {
      const [there, here] = await Promise.all([this.source.stat(path), this.cluster.stat(path)]);
      const isUnchanged = isAlike(stat, there) && there?.cversion === stat.cversion;
      if (!isUnchanged || !isAlike(stat, here)) differing.push(path);
      others += Math.max(0, (here?.children ?? 0) - children);
    });
    return { differing, others };
  }

  private async addMissing(path: Key): Promise<void> {
    if (path === ROOT || (await this.cluster.stat(path))) return;
    await this.addMissing(parentOf(path));
    const node = await this.source.read(path);
    if (node) await this.cluster.restore(node);
  }

  /** @returns its children */
  private async copy(path: Key): Promise<Key[]> {
    const node = path !== ROOT && isBuiltIn(path) ? undefined : await this.source.read(path);
    if (!node) return [];
    if (node.stat.owner !== NO_LEASE) {
      this.ephemeral++;
      return [];
    }
    if (!fits(node)) {
      this.unfit.push(path);
      return [];
    }
    await this.cluster.restore(node);
    if (!node.acl.every(isKnownIdentity)) this.foreignAcls++;
    const parent = this.copied.get(parentOf(path));
    if (parent) parent.children++;
    // Both sides have /zookeeper.
    this.copied.set(path, { stat: node.stat, children: path === ROOT ? 1 : 0 });
    this.onProgress(this.nodes);
    return node.stat.children > 0 ? this.source.children(path) : [];
  }
}

function fits({ path, data, acl }: CopiedNode): boolean {
  const aclBytes = acl.reduce((sum, { scheme, id }) => sum + entryBytes + Buffer.byteLength(scheme + id), 0);
  const bytes = requestBytes + path.length + (data?.length ?? 0) + aclBytes;
  return isPath(path) && !isSetApart(path) && fitsLimits(acl) && bytes <= limits.zookeeperRequestBytes;
}

function isAlike(a: Stat, b: Stat | undefined): boolean {
  return (['ctime', 'mtime', 'version', 'aversion', 'dataLength'] as const).every((field) => a[field] === b?.[field]);
}

async function inGroups<T, R>(items: readonly T[], step: (item: T) => Promise<R>): Promise<R[]> {
  const results: R[] = [];
  for (let at = 0; at < items.length; at += atOnce)
    results.push(...(await Promise.all(items.slice(at, at + atOnce).map(step))));
  return results;
}
