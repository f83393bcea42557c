/** Finds the instances on a node. No stored record lists them, because other protocols register only an address. */
import type { Key } from '../../../base/ids.js';
import { agentOfVersion } from '../../../core/model/agent-record.js';
import type { KeyVersion } from '../../../core/model/key-version.js';
import { cachedPer } from '../../../server/registry/derived-cache.js';
import type { IndexedService } from '../../../server/registry/indexed-service.js';
import type { InstanceRow } from '../../../server/registry/instance-row.js';
import type { IndexFeed, IndexListener, ServiceIndex } from '../../../server/registry/service-index.js';
import { readInstance } from '../../../server/registry/stored-instance.js';
import { nodeOfAddress } from '../names.js';

/** Returns the name of an instance's node, without building its view. */
export const nodeNameOf = cachedPer(
  (version: KeyVersion) => agentOfVersion(version)?.node ?? nodeOfAddress(readInstance(version).address),
  ({ length }) => 2 * length,
);

/** How long the index is kept after its last use. It outlasts the longest blocking query. */
export const nodeIndexIdleMs = 660_000;

/** Holds one key per instance. It is built on first use and dropped when idle. */
export class NodeIndex implements IndexListener {
  readonly task = 'service-catalog';
  /** The keys of the instances, by `namespace/node`. */
  private readonly byNode = new Map<string, Set<Key>>();
  private readonly nodes = new Map<Key, string>();
  private feed: IndexFeed | undefined;
  private idleTimer: NodeJS.Timeout | undefined;

  constructor(private readonly services: Pick<ServiceIndex, 'feed'>) {}

  /**
   * Returns the keys in order, or undefined while the index is loading or lagging.
   * @param revision the member's current revision
   */
  instancesOn(namespace: string, node: string, revision: number): Key[] | undefined {
    this.feed ??= this.services.feed(this);
    this.feed.start();
    this.idleTimer ??= setTimeout(() => this.stop(), nodeIndexIdleMs).unref();
    this.idleTimer.refresh();
    return this.feed.hasReached(revision) ? [...(this.byNode.get(`${namespace}/${node}`) ?? [])].sort() : undefined;
  }

  onInstance(service: IndexedService, { namespace }: InstanceRow, version: KeyVersion): void {
    const { key } = version;
    const node = `${namespace}/${nodeNameOf(version)}`;
    if (this.nodes.get(key) === node) return;
    this.onGone(service, key);
    this.nodes.set(key, node);
    this.byNode.set(node, (this.byNode.get(node) ?? new Set<Key>()).add(key));
  }

  onGone(_service: IndexedService, key: Key): void {
    const node = this.nodes.get(key);
    if (node === undefined) return;
    this.nodes.delete(key);
    const keys = this.byNode.get(node);
    if (keys?.delete(key) && keys.size === 0) this.byNode.delete(node);
  }

  stop(): void {
    clearTimeout(this.idleTimer);
    this.feed?.stop();
    this.idleTimer = undefined;
    this.feed = undefined;
    this.byNode.clear();
    this.nodes.clear();
  }
}
