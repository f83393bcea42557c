/** The documents that a process follows in one namespace. Adoption counts and canary releases see them as a watch. */
import type { Revision } from '../../../../base/ids.js';
import { prefixRange } from '../../../../base/ranges.js';
import { configKey } from '../../../../core/model/config-keys.js';
import type { Consumer } from '../../../../core/model/consumer.js';
import { need } from '../../../../core/model/grant.js';
import { releasePrefix } from '../../../../core/model/releases/release.js';
import { isSecret } from '../../../../core/model/secret.js';
import { type WatchReport, WatchReports } from '../../../../replica/watch/reports.js';
import type { WatchedDocuments, WatchPosition } from '../../../../replica/watch/subscriptions.js';
import type { Watcher, WatchSink } from '../../../../replica/watch/types.js';
import type { Access } from '../../../../server/call/access.js';
import { rejectionOf } from '../../../../server/config/polling/pollers.js';
import { concerns, type ServedVersion, servedFinder } from '../../../../server/releases/served-version.js';
import type { PolledDocument } from '../../../../wire/http/processes.js';
import { notFound } from '../../config/config.js';
import type { Owner } from './owner.js';
import { failureEntry, failureTag, isFailureTag, type Updates } from './updates.js';

/** The part of a poll that is about the whole process. */
export type ProcessReport = Pick<WatchReport, 'calls' | 'errors' | 'outcomes' | 'leaving' | 'exit'>;

export class DocumentSubscription implements WatchPosition, WatchSink {
  lastChange = 0;
  /** True if the process may not have been sent what it should have. */
  isStale = true;
  /** The process's latest report, by key. */
  private polled: ReadonlyMap<string, PolledDocument> = new Map();
  /** The tag that the process should have, by key. */
  private readonly sent = new Map<string, string>();
  private readonly keys = new Set<string>();
  private readonly reports = new WatchReports();
  private readonly subject: WatchedDocuments;
  private readonly unlist: (keepAt?: number) => void;
  private watcher: Watcher | undefined;
  /** While the subscription is stale, the revision up to which it was not. */
  private checkedAt = 0;

  constructor(
    private readonly owner: Owner,
    private readonly namespace: string,
    consumer: Consumer,
  ) {
    // An ended subscription is kept for a while, so its subject must not refer to this object.
    this.subject = { kind: 'documents', namespace, ...selectionOf(this.keys), consumer, reports: this.reports };
    this.unlist = owner.replica.subscribers.all.add({ ...owner.listing, subject: this.subject, position: this });
  }

  get told(): number {
    return this.isStale ? this.checkedAt : Math.max(this.checkedAt, this.watcher?.deliveredRevision ?? 0);
  }

  onChanges(revision: Revision): boolean {
    if (revision <= this.checkedAt) return true;
    if (!this.isStale) this.checkedAt = revision - 1;
    this.isStale = true;
    this.owner.onChange();
    return true;
  }

  onCompacted(): void {
    this.watch();
    this.owner.onChange();
  }

  wasSent(key: string, tag: string | undefined): boolean {
    return tag !== undefined && tag === this.sent.get(key);
  }

  report(polled: ReadonlyMap<string, PolledDocument>, report: ProcessReport): void {
    this.polled = polled;
    if (polled.size !== this.keys.size || [...polled.keys()].some((key) => !this.keys.has(key))) this.select();
    // The caller may have been granted a secret since.
    if ([...polled].some(([key, { tag }]) => !this.wasSent(key, tag) || isFailureTag(tag))) this.isStale = true;
    // A process that fails over only to report its exit has had its documents from another member.
    if (report.exit && this.lastChange === 0 && [...polled.values()].some(({ tag }) => tag))
      this.lastChange = this.owner.replica.machine.revision;
    this.recordReport(report);
  }

  /**
   * Adds the documents whose tags differ from those of the process.
   * @throws QuorateError if this member cannot decrypt a secret, after adding the other documents
   */
  deliver(call: Access, updates: Updates): void {
    if (!this.isStale) return;
    const { revision } = call;
    let isComplete = true;
    let failure: unknown;
    for (const [key, { tag }] of this.polled) {
      isComplete &&= !updates.isFull;
      if (!isComplete) break;
      try {
        const sent = this.send(call, key, tag, updates);
        if (sent !== tag || sent !== this.sent.get(key)) this.lastChange = revision;
        // The revision may be one that the process has confirmed for its other documents.
        if (sent !== tag) this.reports.revision = Math.min(this.reports.revision, revision - 1);
        this.sent.set(key, sent);
      } catch (thrown) {
        failure = thrown;
      }
    }
    if (failure) throw failure;
    if (!isComplete) return;
    this.isStale = false;
    this.checkedAt = revision;
    this.recordReport({ calls: 0, errors: 0, leaving: false });
  }

  /** @param isLeaving true if the process goes on, and has only stopped following these documents */
  end(isLeaving = false): void {
    const { machine } = this.owner.replica;
    this.reports.leaving ||= isLeaving;
    this.watcher?.cancel();
    const mattersToRelease = machine.releases.open(this.namespace).some((each) => concerns(each, this.subject));
    this.unlist(mattersToRelease ? machine.revision : undefined);
  }

  private select(): void {
    this.keys.clear();
    for (const key of this.polled.keys()) this.keys.add(key);
    for (const key of this.sent.keys()) if (!this.keys.has(key)) this.sent.delete(key);
    this.watch();
  }

  private watch(): void {
    const { hub, machine } = this.owner.replica;
    const ranges = [...this.keys].map((key) => ({ key: configKey(this.namespace, key), end: undefined }));
    this.watcher?.cancel();
    this.watcher = hub.watch([...ranges, prefixRange(releasePrefix(this.namespace))], machine.revision, this);
    this.isStale = true;
  }

  /** Returns the document's tag, and adds an update unless the process holds that one. */
  private send(call: Access, key: string, held: string | undefined, updates: Updates): string {
    const { namespace, consumer } = this.subject;
    const name = `${namespace}/${key}`;
    const served = servedFinder(call.machine, { namespace, key })(consumer);
    const document = served?.deleted ? undefined : served;
    const secrets = document && isSecret(document) ? [need.document('secrets', namespace, key)] : [];
    const denial = call.caller.denialOf(secrets);
    const tag = denial ? failureTag(denial) : tagOf(served);
    if (tag === held) return tag;
    if (denial) call.caller.noteDenial(denial);
    else call.require(...secrets);
    if (denial || !document) updates.add('documents', failureEntry(name, denial ?? notFound(namespace, key), tag));
    else {
      const value = Buffer.from(call.keyring.open(document)).toString('base64');
      const { version, revision, release } = document;
      const secret = isSecret(document) || undefined;
      const entry = { name, tag, version, revision, release: release || undefined, secret, value };
      updates.add('documents', Buffer.from(JSON.stringify(entry)));
    }
    return tag;
  }

  /** Records the report, and confirms the last change once the process has applied or rejected all its documents. */
  private recordReport(report: ProcessReport): void {
    const { reports } = this;
    const polled = [...this.polled];
    const isProcessed = polled.every(([key, { tag, pending }]) => this.wasSent(key, tag) && !pending);
    const heldBack = polled.flatMap(([key, { tag, rejected, using = 0 }]) => {
      const reason = isFailureTag(tag) ? 'lacks the permission to read this secret' : rejected;
      return reason === undefined ? [] : { key, ...rejectionOf(reason, using) };
    });
    const progress = isProcessed ? { revision: this.lastChange, heldBack } : reports;
    const { revision } = progress;
    const all = { ...report, revision, heldBack: progress.heldBack, tookMs: 0, instances: [] };
    const { subscribers } = this.owner.replica;
    // Counts belong to the version before the confirmed one, but a short job sends them with its first confirmation.
    if (reports.revision === 0 && report.calls > 0) subscribers.all.record(reports, { ...all, calls: 0, errors: 0 });
    subscribers.all.record(reports, all);
  }
}

/**
 * A rebuilt cluster reuses version numbers, so the tag includes the time of publication. A promotion changes the tag,
 * because only then may the process cache the version.
 */
function tagOf(served: ServedVersion | undefined): string {
  return `${served?.version ?? 0}-${served?.publishedAtMs ?? 0}${served?.release ? '-canary' : ''}`;
}

function selectionOf(keys: ReadonlySet<string>): Pick<WatchedDocuments, 'selects' | 'selection'> {
  return { selects: (key) => keys.has(key), selection: () => [...keys].sort().join() };
}
