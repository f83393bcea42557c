/**
 * A batch of LevelDB that can be written again and again. A chained batch of `level` serves once: its memory grows from nothing each time, and is freed only
 * when the collector finds it, and each record passes encodings and hooks that we do not have. So this calls the four methods that its implementation has for
 * `abstract-level` (documented there as the API for implementors), which is why package.json pins the version.
 */
import { assert } from '../base/assert.js';
import type { DiskBatch } from './disk.js';

const SYNCED = { sync: true } as const;
const UNSYNCED = { sync: false } as const;
/** A batch keeps the memory that it has needed: one that was larger is not used again. */
const KEEP_BYTES = 4 * 1024 * 1024;

interface Chained {
  close(): Promise<void>;
}

interface Implementation extends Chained {
  _put(key: Buffer, value: Buffer): void;
  _del(key: Buffer): void;
  _clear(): void;
  _write(options: { readonly sync: boolean }): Promise<void>;
}

export class LevelBatch implements DiskBatch {
  length = 0;
  private bytes = 0;
  private readonly native: Implementation;

  /** @param chained of a database that stays open while this is written */
  constructor(chained: Chained) {
    assert(isImplementation(chained), 'a chained batch has the methods of an implementation');
    this.native = chained;
  }

  put(key: Buffer, value: Buffer): void {
    this.native._put(key, value);
    this.length++;
    this.bytes += key.length + value.length;
  }

  del(key: Buffer): void {
    this.native._del(key);
    this.length++;
    this.bytes += key.length;
  }

  write(synced: boolean): Promise<void> {
    return this.native._write(synced ? SYNCED : UNSYNCED);
  }

  /** After it was written: this batch without its records. Undefined: it was too large to be kept, and is closed. */
  emptied(): LevelBatch | undefined {
    if (this.bytes > KEEP_BYTES) {
      this.close();
      return undefined;
    }
    this.native._clear();
    this.length = 0;
    this.bytes = 0;
    return this;
  }

  /** Until then the database holds on to it. */
  close(): void {
    void this.native.close();
  }
}

function isImplementation(chained: Chained): chained is Implementation {
  return ['_put', '_del', '_clear', '_write'].every((name) => typeof Reflect.get(chained, name) === 'function');
}
