/** Watches that count their events. Each change is numbered, and none may be missing, duplicated or out of order. */

import { until } from 'quorate/testing';
import { type WatchRequestIn, watchService } from '../../src/wire/proto/gen/etcd.js';
import { type Connection, openAll } from '../driver/connection.js';
import { Fields } from '../driver/fields.js';
import { prefixed } from '../driver/frames.js';
import type { OpenStream } from '../driver/open-stream.js';
import type { Receiver } from '../driver/receiver.js';
import { Samples } from './samples.js';

const { watch } = watchService;
const valueBytes = 256;
const changeDigits = 10;
const keyDigits = 8;
const startMs = 60_000;

export interface WatchPlan {
  readonly addresses: readonly string[];
  readonly streams: number;
  readonly streamsPerConnection: number;
  readonly watchesPerStream: number;
  /** Maps a watch's index, across all streams, to the number of its key. */
  keyOf(watch: number): number;
}

/** A key that carries its number. */
export function numberedKey(key: number): string {
  return `watched/${String(key).padStart(keyDigits, '0')}`;
}

/** A value that carries the number of its change. */
export function numbered(change: number): Buffer {
  return Buffer.alloc(valueBytes, String(change).padStart(changeDigits, '0'));
}

export class Watchers {
  /** Milliseconds from sending a change to its delivery, for changes from `measureFrom` on. */
  delays = new Samples();
  readonly failures: string[] = [];
  private measureFrom = Number.POSITIVE_INFINITY;
  told = 0;
  private readonly sentAt: number[] = [];
  private readonly streams: WatchStream[] = [];
  private connections: readonly Connection[] = [];

  /** Opens the streams and waits until every watch was created. */
  static async open(plan: WatchPlan): Promise<Watchers> {
    const watchers = new Watchers();
    const rounds = Math.ceil(plan.streams / plan.streamsPerConnection / plan.addresses.length);
    watchers.connections = await openAll(Array.from({ length: rounds }, () => plan.addresses).flat());
    try {
      for (let n = 0; n < plan.streams; n++) {
        const connection = watchers.connections[n % watchers.connections.length];
        const first = n * plan.watchesPerStream;
        const keys = Array.from({ length: plan.watchesPerStream }, (_, i) => numberedKey(plan.keyOf(first + i)));
        if (connection) watchers.streams.push(new WatchStream(watchers, connection, keys));
      }
      await until('all watches are created', () => watchers.streams.every((one) => one.isCreated), startMs);
    } catch (error) {
      watchers.close();
      throw error;
    }
    return watchers;
  }

  /** Discards the delays so far, and measures from this change on. */
  measureFromChange(change: number): void {
    this.measureFrom = change;
    this.delays = new Samples();
  }

  /** Records the time at which a change is sent. */
  sent(change: number): void {
    this.sentAt[change] = performance.now();
  }

  onDelivered(change: number): void {
    this.told++;
    const at = this.sentAt[change];
    if (at === undefined) this.fail('a watch received a change that was never made');
    else if (change >= this.measureFrom) this.delays.add(performance.now() - at);
  }

  fail(message: string): void {
    if (this.failures.length < 5) this.failures.push(message);
  }

  close(): void {
    for (const connection of this.connections) connection.close();
  }
}

const message = new Fields();
const event = new Fields();
const pair = new Fields();

class WatchStream implements Receiver {
  private readonly stream: OpenStream | undefined;
  private created = 0;
  /** Revision of the last change of each key. */
  private readonly last = new Map<number, number>();

  constructor(
    private readonly watchers: Watchers,
    connection: Connection,
    private readonly keys: readonly string[],
  ) {
    for (const key of keys) {
      const request: WatchRequestIn = { create_request: { key: Buffer.from(key) } };
      const bytes = prefixed(watch.request.encode(request));
      if (this.stream) this.stream.writePrefixed(bytes);
      else this.stream = connection.stream(watch.path, bytes, this);
    }
  }

  get isCreated(): boolean {
    return this.created === this.keys.length;
  }

  onMessage(bytes: Buffer, start: number, end: number): void {
    message.of(bytes, start, end);
    for (let field = message.next(); field !== 0; field = message.next()) {
      if (field === 11) {
        message.enter();
        this.onEvent(bytes, message.start, message.end);
      } else if (field === 3) this.created += message.number();
      else if (field === 4) {
        if (message.number() === 1) this.watchers.fail('a watch was canceled');
      } else message.skip();
    }
  }

  onEnd(status: number, text: string): void {
    this.watchers.fail(`a watch stream ended with status ${status}: ${text}`);
  }

  private onEvent(bytes: Buffer, start: number, end: number): void {
    event.of(bytes, start, end);
    for (let field = event.next(); field !== 0; field = event.next()) {
      if (field === 2) {
        event.enter();
        this.onPair(bytes, event.start, event.end);
      } else event.skip();
    }
  }

  private onPair(bytes: Buffer, start: number, end: number): void {
    pair.of(bytes, start, end);
    let key = Number.NaN;
    let revision = 0;
    let change = Number.NaN;
    for (let field = pair.next(); field !== 0; field = pair.next()) {
      if (field === 1) {
        pair.enter();
        key = digits(bytes, pair.end - keyDigits, pair.end);
      } else if (field === 3) revision = pair.number();
      else if (field === 5) {
        pair.enter();
        if (pair.end - pair.start === valueBytes) change = digits(bytes, pair.start, pair.start + changeDigits);
      } else pair.skip();
    }
    const { watchers, last } = this;
    // Concurrent changes may be applied in any order, so only the order of revisions is checked.
    if (Number.isNaN(change)) watchers.fail('a watch received a value that was never written');
    else if (revision <= (last.get(key) ?? 0)) watchers.fail('a watch received a revision out of order or twice');
    last.set(key, revision);
    watchers.onDelivered(change);
  }
}

/** Parses decimal digits. Returns NaN if there is any other byte. */
function digits(bytes: Buffer, start: number, end: number): number {
  let value = 0;
  for (let at = start; at < end; at++) {
    const digit = (bytes[at] ?? 0) - 48;
    if (digit < 0 || digit > 9) return Number.NaN;
    value = 10 * value + digit;
  }
  return value;
}
