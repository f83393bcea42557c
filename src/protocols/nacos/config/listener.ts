import type { DocumentName } from '../../../core/model/config-keys.js';
import type { Consumer, ConsumerInstance } from '../../../core/model/consumer.js';
import { need } from '../../../core/model/grant.js';
import type { Permissions } from '../../../core/model/permissions.js';
import { WatchReports } from '../../../replica/watch/reports.js';
import type { WatchedDocuments, WatchPosition } from '../../../replica/watch/subscriptions.js';
import type { Caller } from '../../../server/call/caller.js';
import type { Waiter } from '../../../server/call/wake-queue.js';
import type { NacosConnection } from '../connection.js';
import type { ConfigContext } from './context.js';
import type { NacosName } from './names.js';
import { notText, type Served } from './served.js';

/** The state that the listeners of one connection share. */
export interface ListenerHost {
  readonly context: ConfigContext;
  readonly connection: NacosConnection;
  readonly consumer: Consumer;
  /** Looks up the instances that the same program has registered. */
  readonly instances: () => readonly ConsumerInstance[];
  /** The listeners whose client does not have the version that it is served. */
  readonly lagging: Set<Listener>;
  remove(listener: Listener): void;
}

/**
 * One connection's interest in one document. It is listed as a watch of that document, whose position follows the MD5
 * that the client reports.
 */
export class Listener implements Waiter, WatchPosition {
  /** The revision of the last version that the client has downloaded. */
  lastChange = 0;
  /** False if the client has only queried a canary version, and gets no pushes. */
  isListening = false;
  private reports = new WatchReports();
  private heldMd5 = '';
  private heldVersion = 0;
  /** The served MD5 when the client was last told to query. */
  private announcedMd5: string | undefined;
  private isCurrent = false;
  private checkedWith: Permissions | undefined;
  private unlist: ((keepAt?: number) => void) | undefined;

  constructor(
    private readonly host: ListenerHost,
    readonly key: string,
    private readonly name: NacosName,
    private readonly document: DocumentName,
    private caller: Caller,
  ) {}

  get told(): number {
    return this.isCurrent ? this.host.context.calls.replica.machine.revision : this.reports.revision;
  }

  /** Returns true if the client should query the document. */
  onListen(md5: string, caller: Caller): boolean {
    this.isListening = true;
    this.heldMd5 = md5;
    this.caller = caller;
    this.announcedMd5 = this.check().md5;
    return this.announcedMd5 !== undefined && this.announcedMd5 !== md5;
  }

  /** A process that crashes on the value never reports its MD5, so for canary analysis the download counts. */
  onQueried({ version, md5 = '' }: Served): void {
    this.lastChange = version?.since ?? version?.revision ?? 0;
    // Rust's client reports its MD5s only once a minute, and keeps the value of a deleted document.
    const isReport = md5 !== '' && this.host.connection.setup.clientVersion.startsWith('Nacos-Rust-Client');
    if (this.isListening && !isReport) return;
    this.heldMd5 = md5;
    this.check();
  }

  wake(): void {
    const { context, connection } = this.host;
    if (!context.calls.requests.attempt(connection.path, () => this.onChange())) connection.close('dismissed');
  }

  /** Tells the client to listen again, from which it learns what differs. */
  notify(): void {
    this.host.connection.push(this.key, { type: 'ConfigChangeNotifyRequest', body: () => this.name });
  }

  /** After a revocation the client must reconnect, so that it sees the denial and retries with new credentials. */
  checkPermissions(): void {
    const { permissions } = this.caller;
    if (permissions === this.checkedWith) return;
    const read = need.document('read', this.document.namespace, this.document.key);
    if (this.checkedWith?.allows(read) && !permissions.allows(read)) this.host.connection.close('dismissed');
    else this.host.context.waiters.wake(this);
  }

  /** @param isLeaving false if the client may have crashed */
  end(isLeaving: boolean): void {
    this.host.context.waiters.remove(this);
    this.host.lagging.delete(this);
    this.host.connection.cancelPush(this.key);
    this.leaveList(isLeaving);
  }

  private onChange(): void {
    const { md5, version } = this.check();
    if (!this.isListening) {
      if (version?.release === undefined) this.host.remove(this);
      return;
    }
    if (md5 === undefined || md5 === this.announcedMd5) return;
    this.announcedMd5 = md5;
    this.notify();
  }

  /** Compares the client's version with the served one, and waits for the next change. */
  private check(): Served {
    const { context, consumer, lagging } = this.host;
    this.checkedWith = this.caller.permissions;
    const served = context.documents.find(this.document, consumer, this.checkedWith);
    context.waiters.add(this, [this.document]);
    // A client must not be chosen as a canary, or waited for, because of a document that it cannot see.
    if (served.kind === 'hidden') this.leaveList(true);
    else this.unlist ??= this.enterList();
    this.isCurrent = served.kind === 'binary' || served.md5 === this.heldMd5;
    if (this.isCurrent) this.onProcessed(served);
    if (this.isCurrent || served.kind === 'hidden' || !this.isListening) lagging.delete(this);
    else lagging.add(this);
    return served;
  }

  /** A value that cannot be delivered counts as rejected by the consumer. */
  private onProcessed({ kind, version }: Served): void {
    const { reports } = this;
    const revision = version?.since ?? version?.revision ?? 0;
    if (revision !== reports.revision) this.host.context.calls.replica.subscribers.all.changes.documents++;
    this.lastChange = revision;
    reports.revision = revision;
    if (kind !== 'binary') this.heldVersion = version?.version ?? 0;
    reports.heldBack =
      kind === 'binary' ? [{ key: this.document.key, version: this.heldVersion, reason: notText }] : [];
  }

  private enterList(): (keepAt?: number) => void {
    const { context, connection } = this.host;
    const { tenant, group, dataId } = this.name;
    this.reports = new WatchReports();
    return context.calls.replica.subscribers.all.add({
      subject: subjectOf(this.document, this.host, this.reports),
      name: `nacos:${connection.id}:${tenant}/${group}/${dataId}`,
      user: this.caller.userName,
      address: this.caller.origin.address,
      sinceMs: Date.now(),
      position: this,
    });
  }

  /** Canary analysis must learn about a consumer that disconnects during a release, which may have crashed it. */
  private leaveList(isLeaving: boolean): void {
    const { machine } = this.host.context.calls.replica;
    const isInRelease = machine.releases.openReleaseOf(this.document.namespace, this.document.key) !== undefined;
    this.reports.leaving = isLeaving;
    this.unlist?.(isInRelease ? machine.revision : undefined);
    this.unlist = undefined;
  }
}

/** The subject may be retained after the connection has ended, so it must not refer to the listener. */
function subjectOf({ namespace, key }: DocumentName, host: ListenerHost, reports: WatchReports): WatchedDocuments {
  const { consumer, instances } = host;
  return {
    kind: 'documents',
    namespace,
    selects: (each) => each === key,
    selection: () => key,
    consumer,
    reports,
    instances,
  };
}
