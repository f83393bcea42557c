/** A client's acquisitions, whose leases share one keep-alive stream. */
import { abortSignal, milliseconds, text } from '../checks.js';
import type { Connection } from '../connection/connection.js';
import { cancelled } from '../errors.js';
import type { CallOptions } from '../options.js';
import { KeepAlives } from '../registry/keep-alive.js';
import { throwIfAborted } from '../waiters.js';
import { warnAboutZeros } from '../warnings.js';
import { Acquisition } from './acquisition.js';
import type { Lock, LockOptions } from './lock.js';

export class Locks {
  private readonly acquisitions = new Set<Acquisition>();
  private keepAlives: KeepAlives | undefined;
  private isClosed = false;

  constructor(private readonly connection: Connection) {}

  async acquire(name: string, options: LockOptions | undefined): Promise<Lock> {
    const { connection } = this;
    text(name, 'name');
    const signal = abortSignal(options?.signal);
    const timeoutMs = options?.timeoutMs == null ? undefined : milliseconds(options.timeoutMs, 'timeoutMs');
    warnAboutZeros(connection.log, ['ttlMs', options?.ttlMs, '15 s']);
    throwIfAborted(signal);
    if (this.isClosed) throw cancelled('the client is closed');
    this.keepAlives ??= new KeepAlives(connection);
    const acquisition = new Acquisition(connection, this.keepAlives, name, () => this.acquisitions.delete(acquisition));
    this.acquisitions.add(acquisition);
    return acquisition.start({ ttlMs: options?.ttlMs, timeoutMs, signal });
  }

  /** Releases every lock and ends every wait. Returns undefined if there are none. */
  close(options: CallOptions): Promise<unknown> | undefined {
    this.isClosed = true;
    if (this.acquisitions.size === 0) return undefined;
    const reason = cancelled('the client was closed');
    return Promise.all([...this.acquisitions].map((each) => each.release(options, reason)));
  }
}
