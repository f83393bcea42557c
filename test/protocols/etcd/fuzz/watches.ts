/** One store's watch streams in a fuzz session, and the messages they received. */
import { type WatchRequestIn, type WatchResponse, watchService } from '../../../../src/wire/proto/gen/etcd.js';
import { until } from '../../../support/until.js';
import type { Wire, WireStream } from '../wire.js';
import { type Canonical, canonical } from './canonical.js';
import type { References } from './references.js';

type CreateRequest = NonNullable<WatchRequestIn['create_request']>;

export interface TestEvent {
  /** Relative to the start of the session. */
  readonly revision: number;
  readonly key: string;
  readonly isDelete: boolean;
  /** The complete event in canonical form. */
  readonly text: Canonical;
}

/** The history of one watch, starting with its `created` message. */
export interface WatchRecord {
  readonly stream: number;
  readonly id: string;
  readonly request: CreateRequest;
  readonly created: Canonical;
  /** The first revision that the watch must report. */
  readonly start: number;
  /** The compacted revision when the watch was created. */
  readonly compacted: number;
  readonly refused: boolean;
  readonly fromPast: boolean;
  /** A performance.now() timestamp. */
  readonly createdAt: number;
  readonly events: TestEvent[];
  canceled: Canonical | undefined;
}

/** Whether the watch starts at a compacted revision, and is therefore canceled without events. */
export function startsCompacted({ start, compacted }: WatchRecord): boolean {
  return start < compacted;
}

const responseTimeoutMs = 10_000;

export class WatchStream {
  private readonly stream: WireStream<WatchRequestIn>;
  readonly records: WatchRecord[] = [];
  /** The current watch for each ID. */
  private readonly recordOfId = new Map<string, WatchRecord>();
  private readonly canceledIds = new Set<string>();
  private readonly asked: { readonly request: CreateRequest; readonly compacted: number }[] = [];
  private readonly progress: Canonical[] = [];
  private lastFragment: WatchResponse | undefined;
  /** Protocol violations, which are errors regardless of what the other store does. */
  readonly violations: string[] = [];

  constructor(
    wire: Wire,
    private readonly number: number,
    private readonly references: References,
  ) {
    this.stream = wire.stream(watchService.watch, (message) => this.onMessage(message));
  }

  get liveIds(): string[] {
    return [...this.recordOfId.keys()];
  }

  /** @param compacted the current compacted revision, relative to the start of the session */
  async create(request: CreateRequest, compacted: number): Promise<Canonical> {
    const wanted = this.records.length + 1;
    this.asked.push({ request, compacted });
    this.send({ create_request: request });
    await this.wait('a watch is created', () => this.records.length >= wanted);
    const record = this.records[wanted - 1];
    return record ? { created: record.created, ...(record.refused ? { refused: record.canceled ?? '' } : {}) } : '';
  }

  /** Cancels a watch. All pending events must have been received first. */
  async cancel(id: string): Promise<Canonical> {
    const record = this.recordOfId.get(id);
    this.send({ cancel_request: { watch_id: id } });
    if (!record) return 'nothing';
    await this.wait('a watch is canceled', () => record.canceled !== undefined);
    return record.canceled ?? '';
  }

  /** Requests a progress notification. All pending events must have been received first. */
  async askProgress(): Promise<Canonical> {
    const wanted = this.progress.length + 1;
    this.send({ progress_request: {} });
    await this.wait('a progress notification arrives', () => this.progress.length >= wanted);
    return this.progress[wanted - 1] ?? '';
  }

  close(): void {
    this.stream.cancel();
  }

  private send(request: WatchRequestIn): void {
    this.stream.send(this.references.resolve(request));
  }

  private async wait(what: string, probe: () => boolean): Promise<void> {
    await until(what, () => probe() || this.stream.ended !== undefined, responseTimeoutMs).catch(() => {
      this.violations.push(`timed out after ${responseTimeoutMs} ms waiting until ${what}`);
    });
    const { ended } = this.stream;
    if (ended) this.violations.push(`the stream ended with ${ended.code} ${ended.text}`);
  }

  private onMessage(message: WatchResponse): void {
    if (message.created) this.onCreated(message);
    else if (message.watch_id === '-1' && message.events.length === 0 && !message.canceled)
      this.progress.push(canonical(message, this.references));
    else if (message.canceled) this.onCanceled(message);
    else this.onEvents(message);
  }

  private onCreated(message: WatchResponse): void {
    const asked = this.asked.shift();
    if (!asked) {
      this.violations.push('a watch was created without a request');
      return;
    }
    const now = this.references.relative(message.header?.revision ?? 0);
    const record: WatchRecord = {
      stream: this.number,
      id: message.watch_id,
      request: asked.request,
      created: canonical(message, this.references),
      start: startOf(asked.request) ?? now + 1,
      compacted: asked.compacted,
      refused: message.canceled,
      fromPast: (startOf(asked.request) ?? now + 1) <= now,
      createdAt: performance.now(),
      events: [],
      canceled: message.canceled ? canonical(message, this.references) : undefined,
    };
    this.records.push(record);
    if (record.refused) return;
    if (this.recordOfId.has(message.watch_id)) this.violations.push(`watch ID ${message.watch_id} was assigned twice`);
    this.recordOfId.set(message.watch_id, record);
    this.canceledIds.delete(message.watch_id);
  }

  private onCanceled(message: WatchResponse): void {
    const record = this.recordOfId.get(message.watch_id);
    if (record) {
      record.canceled = canonical(message, this.references);
      this.canceledIds.add(message.watch_id);
      // If etcd cancels a watch while the client does too, the cancellation may be reported twice.
    } else if (!this.canceledIds.has(message.watch_id))
      this.violations.push(`an unknown watch ${message.watch_id} was canceled`);
    this.recordOfId.delete(message.watch_id);
  }

  private onEvents(message: WatchResponse): void {
    const record = this.recordOfId.get(message.watch_id);
    if (!record) {
      this.violations.push(`events for an unknown watch ${message.watch_id}`);
      return;
    }
    const header = this.references.relative(message.header?.revision ?? 0);
    let last = record.events.at(-1)?.revision ?? Number.NEGATIVE_INFINITY;
    const continued = this.lastFragment?.watch_id === message.watch_id;
    for (const [i, event] of message.events.entries()) {
      const revision = this.references.relative(event.kv?.mod_revision ?? 0);
      const mayBeEqual = i > 0 || continued;
      if (revision < last || (revision === last && !mayBeEqual))
        this.violations.push(`watch ${message.watch_id} got revision ${revision} after ${last}`);
      if (revision > header) this.violations.push(`an event of revision ${revision} under a header of ${header}`);
      last = revision;
      record.events.push({
        revision,
        key: event.kv?.key.toString('latin1') ?? '',
        isDelete: Number(event.type) !== 0,
        text: canonical(event, this.references),
      });
    }
    this.lastFragment = message.fragment ? message : undefined;
  }
}

/** Returns the start revision relative to the start of the session, or undefined for "from now on". */
function startOf({ start_revision: start }: CreateRequest): number | undefined {
  if (typeof start !== 'string') return undefined;
  if (start.startsWith('@')) return Number(start.slice(1));
  return Number(start) < 0 ? Number.NEGATIVE_INFINITY : undefined;
}
