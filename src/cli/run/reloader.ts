/** Makes the program of `quorate run` use new configuration. The instance keeps its registration throughout. */
import { setTimeout as pause } from 'node:timers/promises';
import { formatDuration } from '../../base/duration.js';
import { Serial } from '../../base/serial.js';
import { timeoutSignal } from '../../base/timers.js';
import { messageOf } from '../../client/errors.js';
import type { Registration } from '../../client/registration.js';
import { Rejection } from '../sync/rejection.js';
import { drain, type RunOptions } from './runner.js';
import { waitForChecks } from './start-check.js';
import type { Supervisor } from './supervisor.js';

const statusRetryMs = 1_000;

export class Reloader {
  /** Undefined until the instance is registered. */
  registration: Registration | undefined;
  private readonly restarts = new Serial();
  private resuming = new AbortController();
  private isDrained = false;

  /** @param stop aborted when the run ends */
  constructor(
    readonly program: Supervisor,
    private readonly options: RunOptions,
    private readonly timeoutMs: number,
    private readonly stop: AbortSignal,
  ) {}

  /** Gives a program that is still starting time to install its signal handlers. */
  async started(): Promise<void> {
    if (!this.registration) await this.ready(timeoutSignal(this.timeoutMs));
    this.stop.throwIfAborted();
  }

  /**
   * Drains the instance, restarts the program, and returns the instance to service once the program is ready.
   * @param restoring true if there is no configuration left to fall back to, so that a failure ends the run
   * @throws Rejection if the new process exits or is not ready in time
   */
  restart(restoring: boolean): Promise<void> {
    return this.restarts.run(async () => {
      if (this.stop.aborted && restoring) return;
      this.stop.throwIfAborted();
      const { registration, options } = this;
      this.resuming.abort();
      if (registration && !registration.replaced && !this.isDrained) {
        this.isDrained = true;
        await drain(registration, 'restart for new configuration', options);
      }
      options.report('restarting', `restarting with the ${restoring ? 'last good' : 'new'} configuration`);
      if (restoring) await this.program.replace().finally(() => this.program.keep());
      else await this.tryNewProcess();
      this.resuming = new AbortController();
      void this.resume(this.resuming.signal);
    });
  }

  private async tryNewProcess(): Promise<void> {
    const timeoutMs = this.options.startupTimeoutMs ?? this.timeoutMs;
    const candidate = await this.program.replace().catch((error: unknown) => {
      throw new Rejection(messageOf(error));
    });
    const giveUp = new AbortController();
    const abort = () => giveUp.abort();
    candidate.exited.then(abort, abort);
    timeoutSignal(timeoutMs).addEventListener('abort', abort);
    const why = await this.ready(giveUp.signal);
    if (!candidate.running)
      throw new Rejection(
        await candidate.exited.then((code) => `the restarted program exited with ${code}`, messageOf),
      );
    if (why !== undefined)
      throw new Rejection(`the restarted program was not ready after ${formatDuration(timeoutMs)}: ${why}`);
    this.program.keep();
  }

  /** Retries in the background, because an instance that stays DRAINING would never get requests again. */
  private async resume(superseded: AbortSignal): Promise<void> {
    const { registration, options } = this;
    if (!registration || !this.isDrained || (await this.ready(superseded)) !== undefined) return;
    const signal = AbortSignal.any([superseded, this.stop]);
    this.isDrained = false;
    while (!signal.aborted && registration.state !== 'closed') {
      try {
        await registration.setStatus(options.instance.status ?? 'UP', { signal });
        options.report('restarted', 'restarted and back in service');
        return;
      } catch (error) {
        if (!signal.aborted) options.report('trouble', `not back in service yet: ${messageOf(error)}`);
        await pause(statusRetryMs, undefined, { signal }).catch(() => {});
      }
    }
  }

  private ready(giveUp: AbortSignal): Promise<string | undefined> {
    return waitForChecks({
      checks: this.options.startChecks,
      signal: AbortSignal.any([giveUp, this.stop]),
      onWaiting: (why) => this.options.report('waiting', `not ready yet: ${why}`),
      reportAfterMs: 5_000,
    });
  }
}
