/**
 * Looks for proof that an instance which self-preservation keeps is dead. A timeout is no proof, because a partition
 * looks the same. A host that refuses connections is reachable, so the lease expired because the process ended.
 *
 * If a partition has also failed the instance's checks, they run again once it heals, because the instance may take much
 * longer to register again.
 */
import type { Check } from '../../../probes/check.js';
import { connectionRefused } from '../../../probes/probe.js';
import { type CheckRuntime, RunningCheck } from '../../../probes/running-check.js';
import { CheckedInstance } from './checked-instance.js';

export interface ExpiredInstanceOptions extends CheckRuntime {
  readonly checks: readonly Check[];
  /** The instance's own port, which its checks need not use. */
  readonly port: number;
  readonly key: string;
  /** Called after each probe while all ports are closed. */
  readonly onDead: () => void;
  /** Set if the instance is failing. Called when its checks pass again, and must call `done`. */
  readonly onRecovered?: ((done: () => void) => void) | undefined;
}

export class ExpiredInstance {
  private readonly running: readonly RunningCheck[];
  private rechecked: CheckedInstance | undefined;

  constructor(private readonly options: ExpiredInstanceOptions) {
    const byPort = new Map<number, Check>();
    for (const { host, port: checked, intervalMs, timeoutMs, rise, fall } of options.checks)
      for (const port of [checked, options.port || checked])
        byPort.set(port, { kind: 'tcp', host, port, intervalMs, timeoutMs, rise, fall });
    const onResult = (): void => {
      if (this.running.every(({ last }) => last?.why === connectionRefused)) options.onDead();
    };
    this.running = [...byPort].map(
      ([port, check]) => new RunningCheck(check, `${options.key}, port ${port}`, 'unknown', options, onResult),
    );
  }

  start(): void {
    for (const each of this.running) each.start();
    if (this.options.isHealing?.()) this.startChecks();
  }

  recheck(): void {
    for (const each of this.running) each.recheck();
    this.startChecks();
  }

  stop(): void {
    for (const each of this.running) each.stop();
    this.rechecked?.stop();
  }

  private startChecks(): void {
    const { onRecovered } = this.options;
    if (!onRecovered) return;
    this.rechecked?.stop();
    this.rechecked = new CheckedInstance({
      ...this.options,
      known: 'failing',
      report: (_verdict, _reason, done) => onRecovered(done),
    });
    this.rechecked.start();
  }
}
