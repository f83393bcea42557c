/** Makes the program of `quorate run` use new configuration. The instance keeps its registration throughout. */

import { Serial } from '../../base/async/serial.js';
import { timeoutSignal } from '../../base/async/timers.js';
import { formatDuration } from '../../base/text/duration.js';
import { errorMessage } from '../../base/thrown.js';
import type { Registration } from '../../client/registry/registration.js';
import { Rejection } from '../sync/rejection.js';
import type { Change } from '../sync/sync.js';
import { reasonOf } from './restart-outcomes.js';
import { changeIdOf, RestartTurns } from './restart-turns.js';
import type { RunOptions } from './runner.js';
import { waitForChecks } from './start-check.js';
import type { Supervisor } from './supervisor.js';

/** How long the cluster's health checks may take to confirm the program's own. */
const healthWaitMs = 120_000;

/** The instance has its turn in every phase but `serving`. `returning` lasts until its health checks pass. */
type Phase = 'serving' | 'drained' | 'returning';

export class Reloader {
  /** Undefined until the instance is registered. */
  private turns: RestartTurns | undefined;
  private readonly changes = new Serial();
  private resuming = new AbortController();
  private phase: Phase = 'serving';
  private changeId = '';

  /** @param stop aborted when the run ends */
  constructor(
    readonly program: Supervisor,
    private readonly options: RunOptions,
    private readonly timeoutMs: number,
    private readonly stop: AbortSignal,
  ) {}

  onRegistered(registration: Registration): void {
    this.turns = new RestartTurns(registration, this.options);
  }

  /**
   * Runs `activate`, which installs the documents and calls restart(), when it is this instance's turn.
   * @throws Rejection if another instance has failed with these documents, unless they are a rollback
   */
  inTurn(change: Change, activate: () => Promise<void>): Promise<void> {
    return this.changes.run(async () => {
      const { turns, stop } = this;
      this.changeId = changeIdOf(change.documents);
      try {
        if (this.phase === 'serving') await turns?.take(this.changeId, change, stop);
        await activate();
      } finally {
        // Without a restart, nothing else withdraws the request for a turn.
        if (this.phase === 'serving') await turns?.withdraw(stop);
      }
    });
  }

  /** Gives a program that is still starting time to install its signal handlers. */
  async started(): Promise<void> {
    if (!this.turns) await this.ready(timeoutSignal(this.timeoutMs));
    this.stop.throwIfAborted();
  }

  /**
   * Drains the instance, restarts the program, and returns the instance to service once the program is ready.
   * @param restoring true if there is no configuration left to fall back to, so that a failure ends the run
   * @throws Rejection if the new process exits or is not ready in time
   */
  async restart(restoring: boolean): Promise<void> {
    if (this.stop.aborted && restoring) return;
    this.stop.throwIfAborted();
    const { turns, options, changeId } = this;
    this.resuming.abort();
    if (turns && !turns.isReplaced && this.phase !== 'drained') {
      this.phase = 'drained';
      await turns.drain(changeId);
    }
    options.report('restarting', `restarting with the ${restoring ? 'last good' : 'new'} configuration`);
    if (restoring) await this.program.replace().finally(() => this.program.keep());
    else await this.tryNewProcess();
    this.resuming = new AbortController();
    void this.resume(changeId, restoring, AbortSignal.any([this.resuming.signal, this.stop]));
  }

  private async tryNewProcess(): Promise<void> {
    const timeoutMs = this.options.startupTimeoutMs ?? this.timeoutMs;
    const candidate = await this.program.replace().catch((error: unknown) => {
      throw new Rejection(errorMessage(error));
    });
    const giveUp = new AbortController();
    const abort = () => giveUp.abort();
    candidate.exited.then(abort, abort);
    timeoutSignal(timeoutMs).addEventListener('abort', abort);
    const reason = await this.ready(giveUp.signal);
    if (!candidate.running)
      throw new Rejection(
        await candidate.exited.then((code) => `the restarted program exited with ${code}`, errorMessage),
      );
    if (reason !== undefined)
      throw new Rejection(`the restarted program was not ready after ${formatDuration(timeoutMs)}: ${reason}`);
    this.program.keep();
  }

  /** Returns the instance to service, and then lets the next one restart, unless the change has failed. */
  private async resume(changeId: string, hasFailed: boolean, signal: AbortSignal): Promise<void> {
    const { turns, options } = this;
    if (!turns || this.phase !== 'drained') return;
    const { status = 'UP' } = options.instance;
    const failed = reasonOf('failed', changeId);
    if (hasFailed) await turns.announce('DRAINING', failed, signal);
    if ((await this.ready(signal)) !== undefined) return;
    this.phase = 'returning';
    if (!(await turns.announce(status, hasFailed ? failed : reasonOf('restarting', changeId), signal))) return;
    options.report('restarted', 'restarted and back in service');
    if (!hasFailed) {
      const giveUp = AbortSignal.any([signal, timeoutSignal(healthWaitMs)]);
      const isHealthy = await turns.passesChecks(giveUp).catch(() => false);
      await turns.announce(status, isHealthy ? '' : failed, signal);
    }
    if (!signal.aborted) this.phase = 'serving';
  }

  private ready(giveUp: AbortSignal): Promise<string | undefined> {
    return waitForChecks({
      checks: this.options.startChecks,
      signal: AbortSignal.any([giveUp, this.stop]),
      onWaiting: (reason) => this.options.report('waiting', `not ready yet: ${reason}`),
      reportAfterMs: 5_000,
    });
  }
}
