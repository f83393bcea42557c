/** Runs one member until a signal, its removal from the cluster, or a fatal failure. */

import { channel } from 'node:diagnostics_channel';
import { readdirSync, statSync } from 'node:fs';
import path from 'node:path';
import { ExitCode, FatalError } from '../base/errors.js';
import type { Log } from '../base/log.js';
import { processMemory } from '../base/memory/process-memory.js';
import { allocatorWarning } from '../base/system/allocator.js';
import { killUnlessExiting } from '../base/system/exit.js';
import { availableMemory, heapLimit, plannedHeap } from '../base/system/memory.js';
import { isSupervised } from '../base/system/parent-channel.js';
import { restrictDirectory } from '../base/system/restrict-directory.js';
import { notifyReady } from '../base/system/service-manager.js';
import { memberLoadedChannel } from '../base/system/startup-channel.js';
import { removedMemberAdvice } from '../base/text/removed-member.js';
import { openMemberTls } from '../net/tls/member-tls.js';
import type { VerifiedDatabase } from '../storage/leveldb-files/open-files.js';
import { assertNotOutdated } from '../storage/outdated.js';
import { assemble } from './assemble.js';
import { type Joining, openConfigured, openJoining } from './open-member.js';
import { holdingOf, overcommitmentOf } from './settings/memory-budget.js';
import { auditDirectoryOf, type MemberSettings, membersOnHostOf, type Settings } from './settings/settings.js';

/** How long a graceful stop waits for in-flight requests. */
const stopGraceMs = 2_500;
/**
 * The shutdown timeout. A longer shutdown is stuck on an unresponsive disk, and Docker sends SIGKILL after ten seconds.
 */
const stopLimitMs = 8_500;

/** One running member. */
export class Member {
  private readonly failure: Promise<never>;
  private fail: (error: unknown) => void = () => {};
  private readonly removal: Promise<'removed'>;
  private onRemoved: () => void = () => {};
  private isRemoved = false;
  private isStopRequested = false;
  /** True once the components are starting. From then on a signal triggers a graceful stop. */
  hasStarted = false;

  constructor(
    private readonly settings: Settings,
    private readonly self: MemberSettings,
    private readonly joining: Joining | undefined,
    private readonly log: Log,
    private readonly files: Promise<VerifiedDatabase>,
    /** Resolves with the name of the signal that stops the member. */
    private readonly stop: Promise<string>,
  ) {
    this.failure = new Promise((_resolve, reject) => {
      this.fail = reject;
    });
    this.removal = new Promise((resolve) => {
      this.onRemoved = () => {
        this.isRemoved = true;
        resolve('removed');
      };
    });
    void stop.then(() => {
      this.isStopRequested = true;
    });
    // Avoids an unhandled rejection if the failure occurs before run() awaits it.
    this.failure.catch(() => {});
    // An exception that escapes every error boundary (base/faults.ts) may have left the state inconsistent, so the
    // member stops.
    process.on('uncaughtException', (error) => this.fail(error));
    process.on('unhandledRejection', (reason) => this.fail(reason));
  }

  async run(): Promise<ExitCode> {
    const { settings, self, log, fail, onRemoved } = this;
    const memoryBudget = holdingOf(settings.quotaBytes, heapLimit(), plannedHeap());
    const memoryPlan = processMemory.start({
      hostBytes: availableMemory(),
      // Other members with an address on this host may well have containers of their own.
      members: isSupervised() ? membersOnHostOf(settings, self).length : 1,
      heapBytes: plannedHeap(),
      configured: { ...settings.limits, quotaBytes: settings.quotaBytes },
    });
    for (const warning of [overcommitmentOf(memoryPlan, settings, heapLimit()), allocatorWarning()])
      if (warning) log.warn({}, warning);
    const tls = settings.tls && openMemberTls(settings.tls, settings.clusterName, self.name, log);
    assertNotOutdated(self);
    const downMs = sinceLastWriteMs(self.dataDirectory);
    const opening = { onFatal: fail, verified: this.files };
    const start = await (this.joining
      ? openJoining(this.joining, self, opening)
      : openConfigured(settings, self, opening, log));
    if (!start) return this.logRemoval();
    const exposure = await restrictDirectory(self.dataDirectory);
    if (exposure)
      log.warn(
        {},
        `data directory ${self.dataDirectory} is accessible to other users, and its mode was not changed: ${exposure}; use a directory that this user owns, with mode 0700`,
      );
    if (start.stored.loss) log.warn({}, `data directory ${self.dataDirectory}: ${start.stored.loss.what}`);
    const isRemoved = () => this.isRemoved;
    const components = await assemble({
      settings,
      self,
      log,
      tls,
      memoryBudget,
      memoryPlan,
      downMs,
      start,
      fail,
      onRemoved,
      isRemoved,
    });

    // The process is already exiting, and would not wait for an orderly stop.
    if (this.isStopRequested) return ExitCode.OK;
    channel(memberLoadedChannel).publish(undefined);
    this.hasStarted = true;
    await components.start();
    log.info({ client: self.clientAddress, peer: self.peerAddress, pid: process.pid }, 'member is up');
    // Do not wait for a leader: after a power outage, systemd on the first host would time out waiting for the second.
    void notifyReady(`member ${self.name} at ${self.clientAddress}`, log);

    // A failure skips the orderly stop, because the state cannot be trusted. The process exits.
    const signal = await Promise.race([this.stop, this.removal, this.failure]);
    if (signal === 'removed') this.logRemoval();
    else log.info({ signal }, 'stopping');
    const stopTimer = setTimeout(() => {
      killUnlessExiting();
      fail(diskStuckError(self));
    }, stopLimitMs);
    await Promise.race([components.stop(stopGraceMs), this.failure]);
    clearTimeout(stopTimer);
    log.info({}, 'stopped');
    return ExitCode.OK;
  }

  private logRemoval(): ExitCode {
    const { settings, self } = this;
    const advice = removedMemberAdvice({ audit: auditDirectoryOf(settings, self), data: self.dataDirectory });
    this.log.info({}, [`${self.name} was removed from the cluster and is stopping`, ...advice].join('; '));
    return ExitCode.OK;
  }
}

/** Returns 0 if the directory cannot be read, which opening it reports. */
function sinceLastWriteMs(directory: string): number {
  try {
    const logs = readdirSync(directory).filter((name) => name.endsWith('.log'));
    return Math.max(0, Date.now() - Math.max(0, ...logs.map((name) => statSync(path.join(directory, name)).mtimeMs)));
  } catch {
    return 0;
  }
}

function diskStuckError({ dataDirectory }: MemberSettings): FatalError {
  const message = `writes to data directory ${dataDirectory} are not completing: stopping without them; all acknowledged writes are stored on a quorum`;
  return new FatalError(message, ExitCode.DISK);
}
