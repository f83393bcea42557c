import { randomBytes, timingSafeEqual } from 'node:crypto';
import { once } from 'node:events';
import { Worker } from 'node:worker_threads';

/** 32 MiB and about a tenth of a second. Each hash says its own, so this can rise. */
export const defaultCost = 15;
const saltBytes = 16;
/** The thread takes some 10 MiB, and most members hash a few times a day. */
const idleMs = 120_000;

/** As text, since it is too small for a file that the bundle would have to find. */
const program = `
  const { scryptSync } = require('node:crypto');
  const { parentPort } = require('node:worker_threads');
  // Calls come first. Only on Linux is a priority the thread's own (setpriority(2)).
  if (process.platform === 'linux') try { require('node:os').setPriority(10); } catch {}
  parentPort.on('message', ({ password, salt, N }) =>
    parentPort.postMessage(scryptSync(password, salt, 32, { N, r: 8, p: 1, maxmem: 2048 * N })));
`;

/** scrypt on a thread of its own, one at a time: in Node's thread pool it would hold up LevelDB's syncs. */
export class PasswordHasher {
  /** Since the start. */
  hashes = 0;
  private worker: Worker | undefined;
  private idle: NodeJS.Timeout | undefined;
  private last: Promise<unknown> = Promise.resolve();

  /** @param cost log2 of scrypt's N; only tests set it */
  constructor(private readonly cost = defaultCost) {}

  /** `scrypt$COST$SALT$HASH` */
  async hash(password: string): Promise<string> {
    const salt = randomBytes(saltBytes).toString('base64url');
    const hash = await this.derive(password, salt, this.cost);
    return ['scrypt', this.cost, salt, hash.toString('base64url')].join('$');
  }

  /** @param stored undefined: there is none, which takes as long to find out */
  async verify(password: string, stored: string | undefined): Promise<boolean> {
    const [, cost = this.cost, salt = '', hash = ''] = stored?.split('$') ?? [];
    const expected = Buffer.from(hash, 'base64url');
    const actual = await this.derive(password, salt, Number(cost));
    return expected.length === actual.length && timingSafeEqual(expected, actual);
  }

  private derive(password: string, salt: string, cost: number): Promise<Buffer> {
    // The same letters, however a keyboard composes them.
    const derived = this.last.then(() => this.ask({ password: password.normalize('NFC'), salt, N: 2 ** cost }));
    this.last = derived.catch(() => this.rest());
    return derived;
  }

  private async ask(question: object): Promise<Buffer> {
    clearTimeout(this.idle);
    this.hashes++;
    this.worker ??= new Worker(program, { eval: true, execArgv: [] });
    this.worker.postMessage(question);
    const [hash] = (await once(this.worker, 'message')) as [Uint8Array];
    this.worker.unref();
    this.idle = setTimeout(() => this.rest(), idleMs).unref();
    return Buffer.from(hash);
  }

  private rest(): void {
    void this.worker?.terminate();
    this.worker = undefined;
  }
}
