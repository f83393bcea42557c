/** Watches of config documents. */

import { limits } from '../../base/limits.js';
import {
  type ConfigChanges,
  type ConfigSnapshot,
  configService,
  type WatchConfigRequestIn,
  type WatchConfigResponse,
} from '../../wire/proto/gen/quorate.js';
import { invalidArgument, list, rejectWireName } from '../checks.js';
import type { Connection } from '../connection/connection.js';
import { subscriberPrefix } from '../registry/subscriber-prefix.js';
import type { ConfigChangesEvent, ConfigEvent } from '../watch/events.js';
import { ResumableWatch, type WatchSink, type WatchSource } from '../watch/resumable-watch.js';
import type { ViewModel } from '../watch/view.js';
import { type ConsumerIdentity, type ForAllOption, HeldReleases } from './consumer.js';
import { ConfigDocument } from './document.js';
import { Reporter } from './reporter.js';

/**
 * Selects documents in a namespace: one `key`, up to 128 `keys`, or a `prefix`. With none of these, all documents are
 * selected.
 */
export interface ConfigSelection extends ForAllOption {
  readonly namespace: string;
  /** Selects one document. */
  readonly key?: string | undefined;
  /** Selects up to 128 documents. */
  readonly keys?: readonly string[] | undefined;
  /** Selects the documents whose keys start with this prefix. */
  readonly prefix?: string | undefined;
}

/** Watches documents for a consumer, and reports its identity, its releases and the revision that it has applied. */
export class ConfigSource implements WatchSource<ConfigEvent> {
  readonly reporter: Reporter;
  private readonly follower: ResumableWatch<
    WatchConfigRequestIn,
    WatchConfigResponse,
    ConfigDocument,
    ConfigChangesEvent
  >;
  private readonly selection: ConfigSelection & { readonly keys?: string[] };
  private readonly isBound: boolean;
  private readonly consumer: ConsumerIdentity;
  /**
   * The canary releases that this watch has received. A resumed watch must not list those that only another watch
   * received.
   */
  private held = new HeldReleases();
  private inherited: readonly number[] | undefined;
  private stopListening: (() => void) | undefined;

  /**
   * @param use.isBound True for config.bind. The watch then reports even without a consumer identity, and its snapshots
   * include documents that a release deleted.
   * @param use.consumer replaces the connection's identity for this watch
   */
  constructor(
    connection: Connection,
    selection: ConfigSelection,
    use: { isBound: boolean; consumer?: ConsumerIdentity | undefined } = { isBound: false },
  ) {
    rejectWireName(selection, 'forAll', 'stable');
    const { namespace, key, keys, prefix, stable } = selection;
    this.isBound = use.isBound;
    this.consumer = use.consumer ?? connection.consumer;
    // Key and prefix are a oneof on the wire. Prefer the key, which is more specific.
    this.selection = { namespace, key, keys: keysOf(keys), prefix: key === undefined ? prefix : undefined, stable };
    this.reporter = new Reporter(connection, `${subscriberPrefix()}config`, this.consumer);
    this.follower = new ResumableWatch(connection, {
      method: configService.watch,
      feedback: this.reporter,
      onResponse: ({ pace }: WatchConfigResponse) => this.reporter.onPace(pace),
      request: (afterRevision) => this.request(afterRevision),
      items: ({ documents, deletions }: ConfigSnapshot) =>
        [...documents, ...deletions].map((each) => new ConfigDocument(each)),
      changes: (revision, { documents, conflated }: ConfigChanges): ConfigChangesEvent => ({
        kind: 'changes',
        revision,
        items: documents.map((each) => new ConfigDocument(each)),
        conflated,
      }),
    });
  }

  get drifts(): number {
    return this.follower.drifts;
  }

  /** The IDs of the releases that this watch has received, or until its first snapshot the inherited ones. */
  get holds(): readonly number[] {
    return this.inherited ?? this.held.of(this.selection.namespace);
  }

  /** Restores the releases from a previous run of the process. Call it before start(). */
  inherit(holds: readonly number[]): void {
    this.inherited = holds;
  }

  start(sink: WatchSink<ConfigEvent>, afterRevision: number | undefined): void {
    this.stopListening = this.consumer.onChange((changed) =>
      changed === 'facts' ? this.follower.renew() : this.reporter.sendSoon(),
    );
    this.consumer.counters.add(this.reporter);
    this.follower.start({ ...sink, onEvent: (event) => sink.onEvent(this.noted(event)) }, afterRevision);
  }

  pause(): void {
    this.follower.pause();
  }

  resume(): void {
    this.follower.resume();
  }

  acknowledge(revision: number): void {
    this.follower.acknowledge(revision);
  }

  close(): void {
    this.stopListening?.();
    this.follower.close();
  }

  private request(afterRevision: number | undefined): WatchConfigRequestIn {
    const { stable, ...selection } = this.selection;
    const identity = this.consumer.message(selection.namespace, { stable });
    const others = afterRevision === undefined ? (identity?.holds ?? []) : [];
    const consumer = identity && {
      ...identity,
      holds: [...new Set([...this.holds, ...others])].slice(0, limits.consumerHolds),
    };
    const { reporter } = this;
    reporter.isOn = this.isBound || consumer !== undefined;
    return { ...selection, afterRevision, consumer, subscriber: reporter.subscriber, reports: reporter.isOn };
  }

  private noted(event: ConfigEvent): ConfigEvent {
    if (event.kind === 'progress') return event;
    this.reporter.onReceived(event.revision);
    if (!this.reporter.isOn) return event;
    this.inherited = undefined;
    if (event.kind === 'snapshot') this.held = new HeldReleases();
    this.held.note(event.items);
    this.consumer.holds.note(event.items);
    if (event.kind === 'changes' || this.isBound) return event;
    return { ...event, items: event.items.filter(({ deleted }) => !deleted) };
  }
}

function keysOf(given: ConfigSelection['keys']): string[] | undefined {
  const keys = given == null ? undefined : list<string>(given, 'keys');
  // On the wire, an empty list would select every document.
  if (keys?.length === 0) throw invalidArgument('keys', 'a non-empty array', given);
  return keys;
}

/** Indexes a view of documents by key. */
export const configViewModel: ViewModel<ConfigDocument, ConfigChangesEvent> = {
  keyOf: (document) => document.key,
  differ: (held, document) =>
    held.withheld !== document.withheld ||
    held.sha256 !== document.sha256 ||
    held.publishedAtMs !== document.publishedAtMs,
  updated: (changes) => changes.items.filter((document) => !document.deleted),
  removed: (changes) => changes.items.filter((document) => document.deleted).map((document) => document.key),
};
