/** How config documents are watched. */

import { limits } from '../base/limits.js';
import {
  type ConfigChanges,
  type ConfigSnapshot,
  configService,
  type Document,
  type WatchConfigRequestIn,
  type WatchConfigResponse,
} from '../wire/proto/gen/quorate.js';
import { list, wrong } from './checks.js';
import type { Connection } from './connection.js';
import { type ForAllOption, Holds } from './consumer.js';
import { ConfigDocument } from './document.js';
import type { ConfigChangesEvent, ConfigEvent } from './events.js';
import { Follower, type WatchSink, type WatchSource } from './follower.js';
import { Reporter } from './reporter.js';
import { subscriberPrefix } from './subscriber-prefix.js';
import type { ViewModel } from './view.js';

/** A document (`key`), up to 128 (`keys`), those under a `prefix`, or (with none of these) all of a namespace. */
export interface ConfigSelection extends ForAllOption {
  readonly namespace: string;
  readonly key?: string;
  readonly keys?: readonly string[];
  readonly prefix?: string;
}

/** Follows documents for a program: says who that is, which releases it holds, and what it acts by. */
export class ConfigSource implements WatchSource<ConfigEvent> {
  readonly reporter: Reporter;
  private readonly follower: Follower<WatchConfigRequestIn, WatchConfigResponse, ConfigDocument, ConfigChangesEvent>;
  private readonly selection: ConfigSelection & { readonly keys?: string[] };
  private readonly isBound: boolean;
  /** Of this watch alone: to resume, it must not name a release that only another one was sent. */
  private held = new Holds();
  private inherited: readonly number[] = [];
  private stopListening: (() => void) | undefined;

  /** @param use.isBound by config.bind: it reports also without facts, and its snapshots have the deletions of releases */
  constructor(
    private readonly connection: Connection,
    { namespace, key, keys, prefix, stable, forAll }: ConfigSelection,
    use = { isBound: false },
  ) {
    this.isBound = use.isBound;
    // Key and prefix are one field on the wire: the key is the narrower wish.
    this.selection = {
      namespace,
      key,
      keys: keysOf(keys),
      prefix: key === undefined ? prefix : undefined,
      stable: stable ?? forAll,
    };
    this.reporter = new Reporter(connection, `${subscriberPrefix()}config`);
    this.follower = new Follower(connection, {
      method: configService.watch,
      feedback: this.reporter,
      hear: ({ pace }: WatchConfigResponse) => this.reporter.onPace(pace),
      request: (afterRevision) => this.request(afterRevision),
      items: ({ documents, deletions }: ConfigSnapshot) => this.documentsOf([...documents, ...deletions]),
      changes: (revision, { documents, conflated }: ConfigChanges): ConfigChangesEvent => ({
        kind: 'changes',
        revision,
        items: this.documentsOf(documents),
        conflated,
      }),
    });
  }

  get drifts(): number {
    return this.follower.drifts;
  }

  /** The releases that it has been sent. */
  get holds(): readonly number[] {
    return this.held.of(this.selection.namespace);
  }

  /** Before the start: an earlier run of the program had these releases. */
  inherit(holds: readonly number[]): void {
    this.inherited = holds;
  }

  start(sink: WatchSink<ConfigEvent>, afterRevision: number | undefined): void {
    this.stopListening = this.connection.consumer.onChange((changed) =>
      changed === 'facts' ? this.follower.renew() : this.reporter.sendSoon(),
    );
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
    const facts = this.connection.consumer.message(selection.namespace, { stable });
    const others = afterRevision === undefined ? [...this.inherited, ...(facts?.holds ?? [])] : [];
    const consumer = facts && {
      ...facts,
      holds: [...new Set([...this.holds, ...others])].slice(0, limits.consumerHolds),
    };
    const { reporter } = this;
    reporter.isOn = this.isBound || consumer !== undefined;
    return { ...selection, afterRevision, consumer, subscriber: reporter.subscriber, reports: reporter.isOn };
  }

  private documentsOf(documents: readonly Document[]): ConfigDocument[] {
    const { keys } = this.selection;
    // A member of an older version knows no `keys`, and sends the whole namespace.
    const selected = keys ? documents.filter(({ key }) => keys.includes(key)) : documents;
    return selected.map((document) => new ConfigDocument(document));
  }

  private noted(event: ConfigEvent): ConfigEvent {
    if (event.kind === 'progress') return event;
    this.reporter.onNews(event.revision);
    if (!this.reporter.isOn) return event;
    if (event.kind === 'snapshot') this.held = new Holds();
    this.held.note(event.items);
    this.connection.consumer.holds.note(event.items);
    if (event.kind === 'changes' || this.isBound) return event;
    return { ...event, items: event.items.filter(({ deleted }) => !deleted) };
  }
}

function keysOf(given: ConfigSelection['keys']): string[] | undefined {
  const keys = given == null ? undefined : list<string>(given, 'keys');
  // On the wire none means all.
  if (keys?.length === 0) throw wrong('keys', 'a list of one key or more', given);
  return keys;
}

/** A view of documents is a map by key. */
export const configViewModel: ViewModel<ConfigDocument, ConfigChangesEvent> = {
  keyOf: (document) => document.key,
  differ: (held, document) => held.withheld !== document.withheld,
  updated: (changes) => changes.items.filter((document) => !document.deleted),
  removed: (changes) => changes.items.filter((document) => document.deleted).map((document) => document.key),
};
