import { randomBytes, timingSafeEqual } from 'node:crypto';
import { once } from 'node:events';
import { Worker } from 'node:worker_threads';
import { platform } from '../../base/system/platform.js';

/** Uses 32 MiB and takes about 100 ms. Each hash records its own cost, so this default can be raised. */
export const defaultCost = 15;
const saltBytes = 16;
/** The worker thread is stopped when idle: it uses about 10 MiB, and most members hash only a few times a day. */
const idleMs = 120_000;

/** The worker's source is inlined, so that the bundle does not have to locate a separate file. */
const program = `
  const { scryptSync } = require('node:crypto');
  const os = require('node:os');
  const { parentPort } = require('node:worker_threads');
  // Requests get twice as much of a contended core. At a much lower priority, logins time out on a busy host.
  if (${platform.hasThreadPriorities}) try { os.setPriority(Math.min(os.getPriority() + 3, 19)); } catch {}
  parentPort.on('message', ({ password, salt, N }) =>
    parentPort.postMessage(scryptSync(password, salt, 32, { N, r: 8, p: 1, maxmem: 2048 * N })));
`;

/** Returns true for a result of PasswordHasher.hash() whose cost a member can afford. */
export function isPasswordHash(text: string): boolean {
  return /^scrypt\$(?:[1-9]|1[0-7])\$[\w-]{22}\$[\w-]{43}$/.test(text);
}

/** Runs scrypt serially on a dedicated worker thread. In the libuv thread pool it would delay LevelDB's fsyncs. */
export class PasswordHasher {
  /** Hashes computed since startup. */
  hashes = 0;
  private worker: Worker | undefined;
  private idle: NodeJS.Timeout | undefined;
  private last: Promise<unknown> = Promise.resolve();

  /** @param cost log2 of scrypt's N; only tests set it */
  constructor(private readonly cost = defaultCost) {}

  /** Returns `scrypt$COST$SALT$HASH`. */
  async hash(password: string): Promise<string> {
    const salt = randomBytes(saltBytes).toString('base64url');
    const hash = await this.derive(password, salt, this.cost);
    return ['scrypt', this.cost, salt, hash.toString('base64url')].join('$');
  }

  /**
   * Checks a password against its stored hash.
   * @param stored undefined if the user has no password; verification then fails but takes just as long
   */
  async verify(password: string, stored: string | undefined): Promise<boolean> {
    const [, cost = this.cost, salt = '', hash = ''] = stored?.split('$') ?? [];
    const expected = Buffer.from(hash, 'base64url');
    const actual = await this.derive(password, salt, Number(cost));
    return expected.length === actual.length && timingSafeEqual(expected, actual);
  }

  private derive(password: string, salt: string, cost: number): Promise<Buffer> {
    // Normalize, so that the password matches however the keyboard composes accented characters.
    const derived = this.last.then(() => this.runInWorker({ password: password.normalize('NFC'), salt, N: 2 ** cost }));
    this.last = derived.catch(() => this.stopWorker());
    return derived;
  }

  private async runInWorker(job: object): Promise<Buffer> {
    clearTimeout(this.idle);
    this.hashes++;
    this.worker ??= new Worker(program, { eval: true, execArgv: [] });
    this.worker.postMessage(job);
    const [hash] = (await once(this.worker, 'message')) as [Uint8Array];
    this.worker.unref();
    this.idle = setTimeout(() => this.stopWorker(), idleMs).unref();
    return Buffer.from(hash);
  }

  private stopWorker(): void {
    void this.worker?.terminate();
    this.worker = undefined;
  }
}
