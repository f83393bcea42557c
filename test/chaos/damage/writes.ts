/**
 * Numbered writes: each puts a key of its own that nobody touches again. So what is acknowledged is there for good, at the revision that was told, and
 * whoever holds something else there has lost it or has another history.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { kvService } from '../../../src/wire/proto/gen/etcd.js';
import { Wire } from '../../protocols/etcd/wire.js';
import { until } from '../../support/until.js';

const prefix = 'numbered/';
/** As etcd's clients ask for all keys below `numbered/`. */
const range = { key: Buffer.from(prefix), range_end: Buffer.from('numbered0') };
/** Most are small; some fill the log, so that tables are made of it. */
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

/** What a member holds: the revision of each key's last change. */
export type Contents = ReadonlyMap<string, number>;

export class NumberedWrites {
  readonly acknowledged: Acknowledged[] = [];
  private count = 0;
  private underWay = 0;
  private isHeld = false;
  private readonly ending = new AbortController();
  private readonly callers: Promise<void>[];
  private readonly wires: Wire[];

  /** Writes through every member at once until stop(). */
  constructor(endpoints: readonly string[]) {
    this.wires = endpoints.map((address) => new Wire(address));
    this.callers = this.wires.flatMap((wire) => Array.from({ length: callersPerMember }, () => this.write(wire)));
  }

  private async write(wire: Wire): Promise<void> {
    while (!this.ending.signal.aborted) {
      if (this.isHeld) {
        await delay(heldPollMs);
        continue;
      }
      const number = ++this.count;
      const key = `${prefix}${number}`;
      this.underWay++;
      const answer = await wire.unary(kvService.put, { key: Buffer.from(key), value: valueAt(key) });
      this.underWay--;
      // Whatever else came back: it may have been applied, and nothing is promised of it.
      if ('response' in answer) this.acknowledged.push({ key, revision: Number(answer.response.header?.revision) });
      else await delay(pauseMs);
    }
  }

  /** Waits for so many more acknowledgements, unless `enough` says that none will come. */
  async more(count: number, enough: () => boolean = () => false): Promise<void> {
    const goal = this.acknowledged.length + count;
    const what = `${count} more writes are acknowledged`;
    await until(what, () => this.acknowledged.length >= goal || enough(), writtenWithinMs);
  }

  /** Nothing is written meanwhile. */
  async without(work: () => Promise<void>): Promise<void> {
    this.isHeld = true;
    try {
      await until('no write is under way', () => this.underWay === 0, writtenWithinMs);
      await work();
    } finally {
      this.isHeld = false;
    }
  }

  async stop(): Promise<void> {
    this.ending.abort();
    await Promise.all(this.callers);
    for (const wire of this.wires) wire.close();
  }
}

/** Different for each key, and long for some. */
function valueAt(key: string): Buffer {
  const isLarge = Number(key.slice(prefix.length)) % largeEvery === 0;
  return Buffer.alloc(isLarge ? largeBytes : smallBytes, `${key} `);
}

/** All numbered keys as one member has them, without asking the others. @throws Error when a value is not what was written */
export async function contentsOf(address: string): Promise<Contents> {
  const wire = new Wire(address);
  try {
    const answer = await wire.unary(kvService.range, { ...range, serializable: true });
    if (!('response' in answer)) throw new Error(`${address} cannot be read: ${answer.text}`);
    const contents = new Map<string, number>();
    for (const { key, value, mod_revision: revision } of answer.response.kvs) {
      if (!value.equals(valueAt(key.toString())))
        throw new Error(`${address} has another value at ${key} than was written`);
      contents.set(key.toString(), Number(revision));
    }
    return contents;
  } finally {
    wire.close();
  }
}
