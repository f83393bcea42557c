/** Lets one apply at a time work on a directory. The lock is a lease, so it ends soon after its holder dies. */

import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { limits } from '../../base/limits.js';
import type { AppliedCommit, ResourceRef } from '../../core/model/ownership.js';
import { CommandError, CommandExit } from '../../terminal/exit-codes.js';
import { escapeControls } from '../../terminal/output/table.js';
import type { UpdateDirectoryRequestIn } from '../../wire/proto/gen/quorate.js';
import type { Cluster } from './cluster.js';
import type { Claim } from './resource-drift.js';
import { WritePacer } from './write-pacer.js';

const renewMs = limits.directoryLockMs / 5;
const retryMs = 500;

export class DirectoryLock {
  private readonly holder: { readonly name: string; readonly token: string };
  /** When the last successful renewal was sent. */
  private renewedAt = 0;

  private constructor(
    private readonly cluster: Cluster,
    name: string,
    private readonly pacer: WritePacer,
  ) {
    this.holder = { name, token: randomUUID() };
  }

  /** Waits for the lock, runs `work`, and releases it. */
  static async with<T>(
    cluster: Cluster,
    name: string,
    { timeoutMs, signal }: { timeoutMs: number; signal: AbortSignal },
    work: (lock: DirectoryLock) => Promise<T>,
  ): Promise<T> {
    const lock = new DirectoryLock(cluster, name, new WritePacer(signal, cluster.session.writeError));
    await lock.acquire(performance.now() + timeoutMs, signal);
    // `write` repeats a failed renewal before the next write.
    const timer = setInterval(() => lock.request(true).catch(() => {}), renewMs);
    try {
      return await work(lock);
    } finally {
      clearInterval(timer);
      await cluster.unlock(lock.holder).catch(() => {});
    }
  }

  /** Sends a write while the lock is held, and repeats it if the caller's write rate quota rejects it. */
  write<Result>(send: () => Promise<Result>): Promise<Result> {
    return this.pacer.run(async () => {
      if (performance.now() - this.renewedAt < 2 * renewMs || (await this.request(true)).held) return send();
      throw new CommandError(`the lock of directory ${this.holder.name} has expired`);
    });
  }

  async claim(resources: readonly Claim[], takeOver?: boolean): Promise<void> {
    for (const claim of inRequests(resources)) await this.update({ claim, takeOver });
  }

  async disown(resources: readonly ResourceRef[]): Promise<void> {
    for (const disown of inRequests(resources)) await this.update({ disown });
  }

  async record(commit: AppliedCommit): Promise<void> {
    await this.update({ commit });
  }

  async settle(settledRevision: number): Promise<void> {
    await this.update({ settledRevision });
  }

  /** The member itself checks the lock for these. */
  private update(request: UpdateDirectoryRequestIn): Promise<void> {
    return this.pacer.run(() => this.cluster.update({ ...this.holder, ...request }));
  }

  private async acquire(deadline: number, signal: AbortSignal): Promise<void> {
    for (let attempt = 1; ; attempt++) {
      const { held, user } = await this.pacer.run(() => this.request(false));
      if (held) return;
      const busy = `${user ? escapeControls(user) : 'another process'} is applying directory ${this.holder.name}`;
      if (performance.now() >= deadline || signal.aborted)
        throw new CommandError(`${busy}: try again, or raise --lock-timeout`, CommandExit.PRECONDITION);
      if (attempt === 1) this.cluster.session.writeError(`waiting: ${busy}`);
      await sleep(retryMs);
    }
  }

  private async request(renew: boolean) {
    const sentAt = performance.now();
    const response = await this.cluster.lock({ ...this.holder, renew });
    this.renewedAt = response.held ? sentAt : Number.NEGATIVE_INFINITY;
    return response;
  }
}

function* inRequests(resources: readonly Claim[]): Generator<Claim[]> {
  for (let at = 0; at < resources.length; at += limits.claimsPerUpdate)
    yield resources.slice(at, at + limits.claimsPerUpdate).map(({ kind, name, digest }) => ({ kind, name, digest }));
}
