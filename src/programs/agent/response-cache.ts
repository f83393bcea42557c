/** The agent's last responses to discovery queries, which it serves while no member has a fresher one. */

import { readFile, stat } from 'node:fs/promises';
import path from 'node:path';
import { Serial } from '../../base/async/serial.js';
import { MiB } from '../../base/limits/units.js';
import type { Log } from '../../base/log.js';
import { makeDirectory } from '../../base/system/make-directory.js';
import { replaceFile } from '../../base/system/replace-file.js';
import { ThrottledLog } from '../../base/throttled-log.js';
import { errorCode, errorMessage } from '../../base/thrown.js';
import { StoredFields } from '../../core/model/stored-fields.js';

export interface CachedResponse {
  /** The wall-clock time at which the response was last known to be current. */
  readonly currentAtMs: number;
  /** The members' limit on the age of this response. */
  readonly maxAgeMs?: number | undefined;
  /** True if the response lists nothing. These are evicted first, so queries for random names displace no service. */
  readonly isEmpty: boolean;
  /** Equal for responses with the same content. */
  readonly version: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: Buffer;
}

const defaultMaxBytes = 16 * MiB;
/** The estimated size of an entry without its key and body. */
const entryBytes = 512;
/** The delay before a change is saved, and before a mere confirmation is. */
const saveChangeMs = 1_000;
const saveConfirmationMs = 60_000;
/** Ages are measured on different hosts, so only a clear difference counts. */
const ageMarginMs = 1_000;
/** An empty response is dropped once no query has renewed it for this long. */
const idleMs = 600_000;
const format = 1;

export function ageOf({ currentAtMs }: Pick<CachedResponse, 'currentAtMs'>): number {
  return Math.max(0, Date.now() - currentAtMs);
}

export class ResponseCache {
  /** Both are ordered from least to most recently used. */
  private readonly listing = new Map<string, CachedResponse>();
  private readonly empty = new Map<string, CachedResponse>();
  private bytes = 0;
  /** The lineage of the cluster that the responses came from, if it is known. */
  private cluster: string | undefined;
  private timer: NodeJS.Timeout | undefined;
  private saveAt = Number.POSITIVE_INFINITY;
  private readonly saves = new Serial();
  private readonly log: ThrottledLog;

  /** @param file undefined to keep the responses only in memory */
  constructor(
    private readonly file: string | undefined,
    log: Log,
    private readonly maxBytes = defaultMaxBytes,
  ) {
    this.log = new ThrottledLog(log);
  }

  get(key: string): CachedResponse | undefined {
    const found = this.listing.get(key) ?? this.empty.get(key);
    if (found) this.put(key, found);
    return found && ageOf(found) <= (found.maxAgeMs ?? Number.POSITIVE_INFINITY) ? found : undefined;
  }

  /**
   * Stores a member's response and returns it. If that member is stale and the cached response is fresher, returns that.
   */
  update(key: string, response: CachedResponse, isStale: boolean): CachedResponse {
    const known = this.get(key);
    if (known && isStale && known.currentAtMs > response.currentAtMs + ageMarginMs) return known;
    this.put(key, response);
    if (!isStale) this.dropIdle();
    this.saveWithin(known?.version === response.version ? saveConfirmationMs : saveChangeMs);
    return response;
  }

  delete(key: string): void {
    if (this.remove(key)) this.saveWithin(saveChangeMs);
  }

  /** Drops all responses if another cluster has taken over the endpoints. */
  setCluster(cluster: string): void {
    if (cluster === this.cluster) return;
    if (this.cluster !== undefined) {
      this.log.warn('cluster', { file: this.file }, 'ignoring the cache file: it is from another cluster');
      this.listing.clear();
      this.empty.clear();
      this.bytes = 0;
    }
    this.cluster = cluster;
    this.saveWithin(saveChangeMs);
  }

  /** Logs that a response is served because no member has provided one. */
  noteUse(response: CachedResponse): void {
    const age = `${Math.floor(ageOf(response) / 1_000)}s`;
    this.log.warn('use', { file: this.file, age }, 'serving a response from the cache');
  }

  /** A file that cannot be used is ignored. */
  async load(): Promise<void> {
    const { file } = this;
    if (file === undefined) return;
    try {
      const { size, uid } = await stat(file);
      if (process.geteuid && uid !== process.geteuid()) throw new Error('another user owns it');
      if (size > 2 * this.maxBytes) throw new Error('it is too large');
      const stored = StoredFields.parse(await readFile(file));
      if (stored.integer('format') !== format) throw new Error('it is damaged, or from another version');
      this.cluster = stored.text('cluster');
      for (const entry of stored.objects('entries') ?? []) this.restore(entry);
    } catch (error) {
      if (errorCode(error) !== 'ENOENT')
        this.log.warn('load', { file, error: errorMessage(error) }, 'ignoring the cache file');
    }
  }

  /** Saves any unsaved changes now. */
  flush(): Promise<void> {
    const { file } = this;
    const isDue = this.timer !== undefined;
    clearTimeout(this.timer);
    this.timer = undefined;
    this.saveAt = Number.POSITIVE_INFINITY;
    return this.saves.run(async () => {
      if (file === undefined || !isDue) return;
      const entries = [...this.listing, ...this.empty].map(([key, { body, ...rest }]) => ({
        key,
        ...rest,
        body: body.toString('base64'),
      }));
      try {
        await makeDirectory(path.dirname(file), 0o700);
        await replaceFile(file, JSON.stringify({ format, cluster: this.cluster, entries }));
      } catch (error) {
        const message = 'cannot save the cache, so it will not survive a restart; set --cache-dir';
        this.log.warn('save', { file, error: errorMessage(error) }, message);
      }
    });
  }

  private dropIdle(): void {
    for (const [key, oldest] of this.empty) {
      if (ageOf(oldest) < idleMs) return;
      this.remove(key);
    }
  }

  private restore(entry: StoredFields): void {
    const [key, body, currentAtMs] = [entry.text('key'), entry.text('body'), entry.integer('currentAtMs')];
    if (key === undefined || body === undefined || currentAtMs === undefined) return;
    const fields = { maxAgeMs: entry.integer('maxAgeMs'), isEmpty: entry.flag('isEmpty') === true };
    this.put(key, {
      ...fields,
      currentAtMs,
      version: entry.text('version') ?? '',
      headers: entry.textMap('headers') ?? {},
      body: Buffer.from(body, 'base64'),
    });
  }

  private put(key: string, response: CachedResponse): void {
    this.remove(key);
    if (sizeOf(key, response) > this.maxBytes / 4) return;
    (response.isEmpty ? this.empty : this.listing).set(key, response);
    this.bytes += sizeOf(key, response);
    for (const entries of [this.empty, this.listing])
      for (const oldest of entries.keys()) {
        if (this.bytes <= this.maxBytes) return;
        this.remove(oldest);
      }
  }

  private remove(key: string): boolean {
    const known = this.listing.get(key) ?? this.empty.get(key);
    if (known) this.bytes -= sizeOf(key, known);
    return this.listing.delete(key) || this.empty.delete(key);
  }

  private saveWithin(delayMs: number): void {
    // Saving costs time in proportion to the size.
    const saveAt = performance.now() + Math.max(delayMs, (saveChangeMs * this.bytes) / MiB);
    if (saveAt >= this.saveAt) return;
    this.saveAt = saveAt;
    clearTimeout(this.timer);
    this.timer = setTimeout(() => void this.flush(), Math.max(0, saveAt - performance.now())).unref();
  }
}

function sizeOf(key: string, { body }: CachedResponse): number {
  return entryBytes + key.length + body.length;
}
