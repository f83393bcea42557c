import type { Command } from '../core/machine/commands/all.js';
import type { Applier } from './applier.js';
import type { Consensus } from './consensus.js';
import { DiskCleanup } from './monitor/disk-cleanup.js';
import type { Monitors } from './monitor/monitors.js';
import { electionMsOf, type ReplicaOptions } from './options.js';
import { QuotaCompaction } from './quota-compaction.js';
import { RetentionWindow } from './retention.js';
import type { LogTrimmer } from './snapshots/trimmer.js';
import { CommandQueue } from './writes/command-queue.js';
import { submitAsMember } from './writes/submit.js';
import type { WritePath } from './writes/write-path.js';

interface Dependencies {
  readonly consensus: Pick<Consensus, 'raft' | 'status'>;
  readonly applier: Pick<Applier, 'machine' | 'installing'>;
  readonly monitors: Pick<Monitors, 'quota' | 'diskSpace' | 'needsOwnDisk'>;
  readonly trimmer: Pick<LogTrimmer, 'run'>;
  readonly writes: Pick<WritePath, 'submit'>;
}

export class Compactor {
  private readonly retention: RetentionWindow | undefined;
  private readonly quotaCompaction = new QuotaCompaction();
  private readonly diskCleanup: DiskCleanup;
  /** Compactions do not wait behind client writes. */
  private readonly queue = new CommandQueue(true);

  constructor(
    private readonly options: Pick<
      ReplicaOptions,
      'retentionMs' | 'store' | 'scheduler' | 'log' | 'onFatal' | 'electionTicks' | 'tickMs'
    >,
    private readonly deps: Dependencies,
  ) {
    const { retentionMs, store, scheduler, log } = options;
    this.retention = retentionMs === undefined ? undefined : new RetentionWindow(retentionMs);
    this.diskCleanup = new DiskCleanup(deps.monitors.diskSpace, deps.monitors, store, log, () => scheduler.now());
  }

  tick(now: number): void {
    const { consensus, applier, monitors, trimmer } = this.deps;
    this.compactRevisions(now);
    this.diskCleanup.releaseSnapshot()?.catch(this.options.onFatal);
    if (applier.installing) return;
    const disk = monitors.diskSpace.own?.state ?? 'ok';
    trimmer.run(consensus.raft, applier.machine.appliedIndex, disk)?.catch(this.options.onFatal);
    this.diskCleanup.run(applier.machine, now)?.catch(this.options.onFatal);
  }

  private compactRevisions(now: number): void {
    const { consensus, applier, monitors, writes } = this.deps;
    const { machine } = applier;
    const { clock, revision, compactedRevision } = machine;
    // Followers track revision ages too, so that a leader change does not restart the retention period.
    const old = this.retention?.sample(clock, revision, compactedRevision);
    const early = this.quotaCompaction.sample(machine, now);
    this.quotaCompaction.report(machine, now, this.options.log);
    const { role, leader } = consensus.status;
    if (!this.retention || leader === undefined) return;
    const isDiskLow = this.diskCleanup.needsCompaction(machine, now);
    if (role !== 'leader' && !isDiskLow) return;
    const upTo = isDiskLow || monitors.quota.needsCompaction(machine, now) ? revision : old;
    const commands: Command[] = upTo === undefined ? [] : [{ kind: 'compact', revision: upTo }];
    if (early !== undefined && early > (upTo ?? 0)) commands.push(...this.quotaCompaction.commands(machine, early));
    const deadlineMs = now + electionMsOf(this.options);
    for (const command of commands) void submitAsMember(writes, command, { deadlineMs, queue: this.queue });
  }
}
