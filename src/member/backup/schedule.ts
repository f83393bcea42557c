/** Scheduled backups. An old backup is deleted only after the new one has been read back from disk and verified. */

import { stat } from 'node:fs/promises';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { QuorateError } from '../../base/errors.js';
import type { Log } from '../../base/log.js';
import { packageVersion } from '../../base/package.js';
import { errorMessage } from '../../base/thrown.js';
import { wallNow } from '../../base/wall-clock.js';
import type { Alarms } from '../../replica/monitor/alarms.js';
import type { Replica } from '../../replica/types.js';
import { describeSurplus } from '../../storage/corruption.js';
import type { Snapshot } from '../../storage/store.js';
import type { SnapshotSettings } from '../settings/settings.js';
import { BackupDirectory } from './backup-directory.js';
import { verifySnapshot } from './inspect.js';
import { writeVerified } from './write.js';

/** Retry delay after a failure, unless the next backup is due sooner. */
const retryMs = 60_000;
/** How long to wait for a leader. Longer than an election or a cluster start. */
const leaderWaitMs = 30_000;
const catchUpPauseMs = 200;

type Source = Pick<
  Replica,
  'clusterId' | 'memberId' | 'memberName' | 'differsFromMajority' | 'isCurrent' | 'readBarrier' | 'openSnapshot'
> & { status(): { readonly leader: number | undefined } };

export class SnapshotSchedule {
  /** Exported as metrics, and in the member's status. */
  readonly report = { everyMs: 0, saved: 0, failed: 0, lastAtMs: 0, lastBytes: 0 };
  private readonly directory: BackupDirectory;
  private readonly stopping = new AbortController();
  private running: Promise<void> | undefined;
  private failingSince: number | undefined;

  constructor(
    private readonly settings: SnapshotSettings,
    private readonly replica: Source,
    private readonly alarms: Alarms,
    private readonly log: Log,
  ) {
    this.report.everyMs = settings.everyMs;
    this.directory = new BackupDirectory(path.join(settings.directory, replica.memberName), replica.clusterId);
  }

  start(): void {
    this.running = this.run();
  }

  /** Aborts any backup in progress. */
  async stop(): Promise<void> {
    this.stopping.abort();
    await this.running;
  }

  private async run(): Promise<void> {
    const { signal } = this.stopping;
    while (!signal.aborted) await sleep(await this.runOnce(), undefined, { signal }).catch(() => {});
  }

  /**
   * Saves a backup if one is due, and returns the delay until the next check. The due time comes from the existing
   * files, so restarts do not affect the schedule.
   */
  async runOnce(): Promise<number> {
    const { directory, settings } = this;
    try {
      await directory.prepare();
      const [newest] = await directory.list(wallNow());
      if (newest) this.recordLatest(newest.at, (await stat(newest.file)).size);
      if (!newest || wallNow() >= newest.at + settings.everyMs) await this.save();
      await directory.prune(settings.keep, wallNow());
      this.failingSince = undefined;
      this.alarms.set('snapshot', []);
      return Math.min(settings.everyMs, Math.max(0, this.report.lastAtMs + settings.everyMs - wallNow()));
    } catch (error) {
      if (!this.stopping.signal.aborted) this.onFailure(error);
      return Math.min(retryMs, settings.everyMs);
    }
  }

  private async save(): Promise<void> {
    const { signal } = this.stopping;
    const snapshot = await this.currentSnapshot();
    try {
      const at = wallNow();
      const file = this.directory.fileAt(at);
      const { clusterId } = this.replica;
      const metadata = { clusterId, savedAt: new Date(at).toISOString(), version: packageVersion() };
      const verify = async (written: string) => {
        const verified = await verifySnapshot(written, { signal });
        if (verified.surplus > 0) throw new Error(describeSurplus(verified.surplus));
        return verified;
      };
      const { bytes, state } = await writeVerified(file, chunksOf(snapshot, signal), metadata, verify);
      this.report.saved++;
      this.recordLatest(at, bytes);
      this.log.info({ file, revision: state.revision, bytes, ms: wallNow() - at }, 'snapshot saved and verified');
    } finally {
      await snapshot.close();
    }
  }

  /** Opens an up-to-date snapshot. A partitioned or diverged member must not replace good backups with bad ones. */
  private async currentSnapshot(): Promise<Snapshot> {
    const { replica, stopping } = this;
    if (replica.differsFromMajority) throw new Error("this member's data has diverged from the majority");
    const isCatchingUp = (): boolean => !replica.isCurrent && replica.status().leader !== undefined;
    const nextBackupAt = performance.now() + this.settings.everyMs;
    let deadline = performance.now() + leaderWaitMs;
    while (performance.now() < deadline) {
      // Catching up can take long, and is no failure unless it costs a whole backup.
      if (isCatchingUp() && performance.now() < nextBackupAt) deadline = performance.now() + leaderWaitMs;
      const isReady = replica.isCurrent && !(await new Promise((resolve) => replica.readBarrier(deadline, resolve)));
      const snapshot = isReady ? await replica.openSnapshot().catch(ignoreStarting) : undefined;
      if (snapshot) return snapshot;
      await sleep(catchUpPauseMs, undefined, { signal: stopping.signal });
    }
    if (isCatchingUp()) throw new Error('this member has not caught up with the cluster');
    throw new Error('cannot reach a leader to confirm that this member is up to date');
  }

  private recordLatest(at: number, bytes: number): void {
    this.report.lastAtMs = at;
    this.report.lastBytes = bytes;
  }

  private onFailure(error: unknown): void {
    const { memberId: member, memberName } = this.replica;
    const reason = errorMessage(error);
    const message = `scheduled snapshots are failing on ${memberName}: ${reason}. Fix the cause; the member retries within a minute`;
    this.report.failed++;
    this.failingSince ??= wallNow();
    this.alarms.set('snapshot', [{ kind: 'snapshot', member, since: this.failingSince, message }]);
  }
}

function ignoreStarting(error: unknown): undefined {
  if (error instanceof QuorateError && error.reason === 'MEMBER_STARTING') return undefined;
  throw error;
}

async function* chunksOf(snapshot: Snapshot, signal: AbortSignal): AsyncGenerator<Uint8Array, string> {
  for await (const chunk of snapshot.chunks('file')) {
    signal.throwIfAborted();
    yield chunk;
  }
  return snapshot.hash();
}
