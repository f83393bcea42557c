import { limits } from '../../../base/limits.js';
import type { DocumentName } from '../../../core/model/config-keys.js';
import type { Consumer } from '../../../core/model/consumer.js';
import { need } from '../../../core/model/grant.js';
import type { Caller } from '../../../server/call/caller.js';
import type { Attachment, Ending, NacosConnection } from '../connection.js';
import { programOf } from '../naming/consumer-links.js';
import { consumerOf } from './consumers.js';
import type { ConfigContext } from './context.js';
import type { Listened } from './listened.js';
import { Listener, type ListenerHost } from './listener.js';
import type { NacosName } from './names.js';
import type { Served } from './served.js';

const byConnection = new WeakMap<NacosConnection, Listeners>();

/** The listeners of one connection, which together are one consumer. */
export class Listeners implements Attachment, ListenerHost {
  readonly consumer: Consumer;
  readonly instances: ListenerHost['instances'];
  readonly lagging = new Set<Listener>();
  private readonly byKey = new Map<string, Listener>();
  private readonly sinceMs = performance.now();
  private laggingMs = 0;

  private constructor(
    readonly connection: NacosConnection,
    readonly context: ConfigContext,
  ) {
    this.consumer = consumerOf(connection.setup, connection.id);
    this.instances = context.links.lookupFor(programOf(connection.setup), this.sinceMs);
    connection.attach(this);
  }

  /** @throws QuorateError INVALID_FIELD if the connection's labels do not make a valid consumer */
  static of(connection: NacosConnection, context: ConfigContext): Listeners {
    const listeners = byConnection.get(connection) ?? new Listeners(connection, context);
    byConnection.set(connection, listeners);
    return listeners;
  }

  /**
   * Returns true if the client should query the document.
   * @throws QuorateError OVERLOADED, QUOTA_EXCEEDED
   */
  listen({ name, document, md5 }: Listened, caller: Caller): boolean {
    if (!this.byKey.has(keyOf(name))) caller.usage.checkWatch();
    return this.add(name, document, caller)?.onListen(md5, caller) ?? false;
  }

  unlisten(name: NacosName): void {
    const listener = this.byKey.get(keyOf(name));
    if (listener) this.remove(listener);
  }

  /** Lists a client that gets a canary version even if it does not listen: Spring listens only once it has started. */
  onQueried(name: NacosName, document: DocumentName, served: Served, caller: Caller): void {
    const isCanary = served.version?.release !== undefined;
    (isCanary ? this.add(name, document, caller) : this.byKey.get(keyOf(name)))?.onQueried(served);
  }

  remove(listener: Listener): void {
    this.byKey.delete(listener.key);
    this.connection.release(bytesOf(listener.key));
    this.connection.watches.delete(listener.key);
    listener.end(true);
  }

  checkPermissions(): void {
    for (const listener of this.byKey.values()) listener.checkPermissions();
  }

  /** Reminds a client that has acknowledged a push but still lags, as it does when its query has failed. */
  onTick(): void {
    this.laggingMs = this.lagging.size === 0 ? 0 : this.laggingMs + limits.nacosTickMs;
    if (this.laggingMs < limits.nacosReminderMs) return;
    this.laggingMs = 0;
    for (const listener of this.lagging) listener.notify();
  }

  onClose(ending: Ending): void {
    // A program that has deregistered often exits without closing its configuration connection.
    const isLeaving =
      ending !== 'broken' || this.context.links.isShuttingDown(programOf(this.connection.setup), this.sinceMs);
    for (const listener of this.byKey.values()) listener.end(isLeaving);
    this.byKey.clear();
  }

  private add(name: NacosName, document: DocumentName, caller: Caller): Listener | undefined {
    const key = keyOf(name);
    const known = this.byKey.get(key);
    if (known || this.connection.isClosed) return known;
    this.connection.retain(bytesOf(key));
    this.connection.watches.addUnchecked(key, caller, need.document('read', document.namespace, document.key));
    const listener = new Listener(this, key, name, document, caller);
    this.byKey.set(key, listener);
    return listener;
  }
}

/** Also the key of the listener's pushes. */
function keyOf({ tenant, group, dataId }: NacosName): string {
  return `config ${tenant}/${group}/${dataId}`;
}

/** Estimated heap usage of a listener. */
function bytesOf(key: string): number {
  return 1_536 + 6 * key.length;
}
