/** Writes and watches like an etcd client that fails over to the next member. */
import { setTimeout as delay } from 'node:timers/promises';
import { type Checks, expectEqual, messageOf } from './checks.js';
import { type Raw, valueAt } from './raw.js';

const keys = 20;
const pauseMs = 60;
const maxAttempts = 600;
/** The watch moves to the next member after this many responses. */
const responsesPerStream = 40;
/** Written last, to end the watch. */
const lastKey = 'etcd/last';
/** How long the watch may take to see the last write. */
const lateMs = 60_000;

interface WatchResponse {
  readonly events: readonly { readonly kv: { key: Buffer; value: Buffer; mod_revision: string } }[];
}

export class EtcdLoad {
  private readonly failures: string[] = [];
  private readonly acknowledged = new Map<string, string>();
  /** The acknowledged writes and the watch events, by revision. */
  private readonly written = new Map<number, string>();
  private readonly seen = new Map<number, string>();
  private readonly writes = new AbortController();
  private readonly watches = new AbortController();
  private readonly writing: Promise<void>;
  private readonly watching: Promise<void>;

  /** @param raws one fail-fast client per member; end() closes them */
  constructor(private readonly raws: readonly Raw[]) {
    this.writing = this.write();
    this.watching = this.watch();
  }

  private member(at: number): Raw {
    const raw = this.raws[at % this.raws.length];
    if (!raw) throw new Error('there are no members');
    return raw;
  }

  private async write(): Promise<void> {
    for (let i = 0; !this.writes.signal.aborted; i++) {
      await this.put(`etcd/${i % keys}`, String(i), i);
      await delay(pauseMs);
    }
    await this.put(lastKey, '', 0);
  }

  private async put(key: string, value: string, at: number): Promise<void> {
    const request = { key: Buffer.from(key), value: Buffer.from(value) };
    for (let attempt = 0; attempt < maxAttempts; attempt++) {
      try {
        const put = this.member(at + attempt).call<{ header: { revision: string } }>('etcdserverpb.KV/Put', request);
        const { header } = await put;
        this.acknowledged.set(key, value);
        this.written.set(Number(header.revision), `${key}=${value}`);
        return;
      } catch (error) {
        if (attempt === maxAttempts - 1) this.failures.push(`${key}: ${messageOf(error)}`);
        await delay(100);
      }
    }
  }

  /** Watches until the last write has been seen. */
  private async watch(): Promise<void> {
    let next = 1;
    let isDone = false;
    for (let at = 0; !isDone && !this.watches.signal.aborted; at++) {
      const range = { key: Buffer.from('etcd/'), range_end: Buffer.from('etcd0'), start_revision: next };
      const take = (responses: readonly WatchResponse[]) => {
        for (const { kv } of responses.at(-1)?.events ?? []) {
          this.seen.set(Number(kv.mod_revision), `${kv.key}=${kv.value}`);
          next = Number(kv.mod_revision) + 1;
          isDone ||= String(kv.key) === lastKey;
        }
        return isDone || responses.length === responsesPerStream;
      };
      // A stream also ends when its member stops. The next one resumes after the last event.
      await this.member(at)
        .stream('etcdserverpb.Watch/Watch', { create_request: range }, take)
        .catch(() => {});
      await delay(50);
    }
  }

  async end(): Promise<void> {
    this.writes.abort();
    await this.writing;
    const late = setTimeout(() => this.watches.abort(), lateMs);
    await this.watching;
    clearTimeout(late);
    for (const raw of this.raws) raw.close();
  }

  async expectUnharmed(checks: Checks, raw: Raw): Promise<void> {
    await checks.check('an etcd client: no request failed permanently', () =>
      expectEqual(this.failures, [], 'the list of failures'),
    );
    await checks.check('an etcd client: no acknowledged write is lost', async () => {
      for (const [key, value] of this.acknowledged) expectEqual(await valueAt(raw, key), value, key);
    });
    await checks.check('an etcd client: its watch missed nothing', () => {
      const missed = [...this.written].filter(([revision, what]) => this.seen.get(revision) !== what);
      expectEqual(missed, [], 'the list of missed events');
    });
  }
}
