/** A client's cache directory. It deletes the files of services that no view follows and that have no instances. */

import { readdir, rm, stat, utimes } from 'node:fs/promises';
import path from 'node:path';
import { afterUnref } from '../../base/async/timers.js';
import { errorMessage } from '../../base/thrown.js';
import { type ListInstancesResponse, registryService } from '../../wire/proto/gen/quorate.js';
import { mismatchOf } from '../cache-label.js';
import type { Closable, Connection } from '../connection/connection.js';
import { reasonOf } from '../errors.js';
import { InstanceFile, isTemporaryFile, serviceOfFile } from './instance-file.js';

/** Leases that have expired in an outage return well within this time, so a service is checked before and after it. */
const maxSettleMs = 60_000;

const hasInstances = {
  method: registryService.listInstances,
  convert: ({ instances }: ListInstancesResponse) => instances.length > 0,
};

export class InstanceCache implements Closable {
  /** The number of open views, by `namespace/service`. */
  private readonly views = new Map<string, number>();
  /** Asking about these again would only fill the audit log. */
  private readonly denied = new Set<string>();
  private cancelTimer: (() => void) | undefined;

  constructor(
    private readonly directory: string,
    private readonly connection: Connection,
  ) {}

  fileOf(service: string): InstanceFile {
    return new InstanceFile(this.directory, service, this.connection.log);
  }

  /** Keeps a file until the returned function is called. */
  retain({ service }: InstanceFile): () => void {
    if (!this.cancelTimer && this.connection.adopt(this)) this.schedule(this.settleMs, () => this.findUnused());
    this.views.set(service, (this.views.get(service) ?? 0) + 1);
    return () => {
      const others = (this.views.get(service) ?? 1) - 1;
      if (others > 0) this.views.set(service, others);
      else this.views.delete(service);
    };
  }

  close(): void {
    this.cancelTimer?.();
  }

  private get idleMs(): number {
    return this.connection.tuning.serviceIdleMs;
  }

  private get settleMs(): number {
    return Math.min(this.idleMs, maxSettleMs);
  }

  private schedule(ms: number, step: () => Promise<void>): void {
    if (this.connection.closed) return;
    this.cancelTimer = afterUnref(ms, () => {
      step().catch((error: unknown) => {
        this.connection.log.debug({ error: errorMessage(error) }, 'failed to clean the cache directory');
        this.schedule(this.idleMs, () => this.findUnused());
      });
    });
  }

  private async findUnused(): Promise<void> {
    const unused: InstanceFile[] = [];
    for (const name of await readdir(this.directory)) {
      const [service, file] = [serviceOfFile(name), path.join(this.directory, name)];
      if (service !== undefined) {
        if (await this.isUnused(this.fileOf(service))) unused.push(this.fileOf(service));
      } else if (isTemporaryFile(name) && (await this.isOld(file))) await rm(file, { force: true });
    }
    this.schedule(this.settleMs, () => this.remove(unused));
  }

  private async remove(files: readonly InstanceFile[]): Promise<void> {
    for (const file of files) if ((await this.isUnused(file)) && !this.views.has(file.service)) await file.remove();
    this.schedule(this.idleMs - this.settleMs, () => this.findUnused());
  }

  /** @throws QuorateError unless a member with a quorum responds */
  private async isUnused(file: InstanceFile): Promise<boolean> {
    const { service } = file;
    if (this.views.has(service) || this.denied.has(service) || !(await this.isOld(file.file))) return false;
    const label = file.peek();
    const isForeign = () => !label?.endpoints || mismatchOf(label, this.connection.endpoints.origin) !== undefined;
    if (isForeign()) return false;
    // The response may be the first one that names the cluster.
    if (await this.isEmpty(service)) return !isForeign();
    // Other processes that share the directory need not ask too.
    await utimes(file.file, new Date(), new Date()).catch(() => {});
    return false;
  }

  private async isEmpty(name: string): Promise<boolean> {
    const [namespace, service] = name.split('/');
    try {
      return !(await this.connection.unary(hasInstances, { namespace, service, pageSize: 1 }));
    } catch (error) {
      if (reasonOf(error) !== 'PERMISSION_DENIED') throw error;
      this.denied.add(name);
      return false;
    }
  }

  private async isOld(file: string): Promise<boolean> {
    const stats = await stat(file).catch(() => undefined);
    return stats !== undefined && Date.now() - stats.mtimeMs >= this.idleMs;
  }
}
