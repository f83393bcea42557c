/**
 * Each numbered write puts a unique key that is never changed again. An acknowledged write must therefore stay at its
 * revision, and a member with anything else has lost it or diverged.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { kvService } from '../../../src/wire/proto/gen/etcd.js';
import { Wire } from '../../protocols/etcd/wire.js';
import { until } from '../../support/until.js';

const prefix = 'numbered/';
/** The etcd key range for the prefix. */
const range = { key: Buffer.from(prefix), range_end: Buffer.from('numbered0') };
/** Most values are small. Occasional large ones fill the write-ahead log, so that LevelDB creates tables. */
const smallBytes = 100;
const largeBytes = 250_000;
const largeEvery = 20;
const callersPerMember = 3;
const pauseMs = 50;
const heldPollMs = 5;
const writtenWithinMs = 120_000;

export interface Acknowledged {
  readonly key: string;
  readonly revision: number;
}

/** A member's keys, each with the revision of its last change. */
export type Contents = ReadonlyMap<string, number>;

export class NumberedWrites {
  readonly acknowledged: Acknowledged[] = [];
  private count = 0;
  private inFlight = 0;
  private isPaused = false;
  private readonly ending = new AbortController();
  private readonly callers: Promise<void>[];
  private readonly wires: Wire[];

  /** Writes through all members concurrently until stop() is called. */
  constructor(endpoints: readonly string[]) {
    this.wires = endpoints.map((address) => new Wire(address));
    this.callers = this.wires.flatMap((wire) => Array.from({ length: callersPerMember }, () => this.write(wire)));
  }

  private async write(wire: Wire): Promise<void> {
    while (!this.ending.signal.aborted) {
      if (this.isPaused) {
        await delay(heldPollMs);
        continue;
      }
      const number = ++this.count;
      const key = `${prefix}${number}`;
      this.inFlight++;
      const result = await wire.unary(kvService.put, { key: Buffer.from(key), value: valueAt(key) });
      this.inFlight--;
      // After an error the write may or may not have been applied, so it is not checked.
      if ('response' in result) this.acknowledged.push({ key, revision: Number(result.response.header?.revision) });
      else await delay(pauseMs);
    }
  }

  /** Waits for `count` more acknowledgments, or until `enough` returns true. */
  async more(count: number, enough: () => boolean = () => false): Promise<void> {
    const goal = this.acknowledged.length + count;
    const what = `${count} more writes are acknowledged`;
    await until(what, () => this.acknowledged.length >= goal || enough(), writtenWithinMs);
  }

  /** Runs `work` with writes paused. */
  async without(work: () => Promise<void>): Promise<void> {
    this.isPaused = true;
    try {
      await until('no write is in flight', () => this.inFlight === 0, writtenWithinMs);
      await work();
    } finally {
      this.isPaused = false;
    }
  }

  async stop(): Promise<void> {
    this.ending.abort();
    await Promise.all(this.callers);
    for (const wire of this.wires) wire.close();
  }
}

/** Returns a value that is unique to the key, and large for some keys. */
function valueAt(key: string): Buffer {
  const isLarge = Number(key.slice(prefix.length)) % largeEvery === 0;
  return Buffer.alloc(isLarge ? largeBytes : smallBytes, `${key} `);
}

/** Reads all numbered keys from one member's local state. @throws Error if a value differs from what was written */
export async function contentsOf(address: string): Promise<Contents> {
  const wire = new Wire(address);
  try {
    const result = await wire.unary(kvService.range, { ...range, serializable: true });
    if (!('response' in result)) throw new Error(`${address} cannot be read: ${result.text}`);
    const contents = new Map<string, number>();
    for (const { key, value, mod_revision: revision } of result.response.kvs) {
      if (!value.equals(valueAt(key.toString()))) throw new Error(`${address} has the wrong value at ${key}`);
      contents.set(key.toString(), Number(revision));
    }
    return contents;
  } finally {
    wire.close();
  }
}
