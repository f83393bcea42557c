/**
 * The lifecycle of `quorate run`: register the program once it is ready, then drain and deregister it before it exits.
 */

import { timeoutSignal } from '../../base/async/timers.js';
import { QuorateError } from '../../base/errors.js';
import { formatDuration } from '../../base/text/duration.js';
import { errorMessage } from '../../base/thrown.js';
import { isUnavailable } from '../../client/errors.js';
import type { InstanceData, QuorateClient } from '../../client/index.js';
import { restOfDrainMs } from '../../client/registry/drain.js';
import type { Registration, RegistrationState } from '../../client/registry/registration.js';
import type { Check } from '../../probes/check.js';
import { CommandError } from '../../terminal/exit-codes.js';
import { drainedText, pendingText, unconfirmedText } from '../../terminal/output/drained.js';
import { notDeregisteredText } from '../../terminal/output/not-deregistered.js';
import { waitForEmptyBacklog } from './backlog.js';
import { killAfterMs, type Program } from './program.js';
import { aborted, type Signals } from './signals.js';
import { waitForChecks } from './start-check.js';

export interface RunOptions {
  readonly client: QuorateClient;
  readonly instance: InstanceData;
  /** Health checks that must pass before the instance is registered. */
  readonly startChecks: readonly Check[];
  readonly ttlMs: number;
  /** How long the program may take to pass its checks. Undefined means no limit. */
  readonly startupTimeoutMs: number | undefined;
  /** The longest wait for consumers. If undefined, the drain is extended for as long as their caches last. */
  readonly drainMs: number | undefined;
  /** Reports progress with a machine-readable event name and a human-readable message. */
  readonly report: (event: RunEvent, message: string) => void;
  readonly onRegistered?: (registration: Registration) => void;
}

export type RunEvent =
  | 'waiting'
  | 'registered'
  | 'lost'
  | 'replaced'
  | 'draining'
  | 'drained'
  | 'deregistered'
  | 'restarting'
  | 'restarted'
  | 'synced'
  | 'rejected'
  | 'trouble';

const reportAfterMs = 5_000;
/** Extra time for the drain request beyond the wait for consumers, in case the cluster is unavailable. */
const drainGraceMs = 2_000;
const defaultDrainMs = 15_000;
/** How long the program gets to accept the connections that are still queued after the drain. */
const backlogMs = 10_000;
/** At shutdown, how long to wait for a registration in flight, so that it can be deregistered. */
const registerGraceMs = 2_000;
/** Timeout for deregistering. If it expires, the lease's expiry removes the instance anyway. */
const deregisterMs = 5_000;

/** @returns the exit code of the program */
export async function runRegistered(
  program: Pick<Program, 'exited' | 'running' | 'stop'>,
  signals: Pick<Signals, 'ended' | 'forced' | 'terminationSignal' | 'handOver'>,
  options: RunOptions,
): Promise<number> {
  const programExited = new AbortController();
  const exited = program.exited.finally(() => programExited.abort());
  exited.catch(() => {});
  const stop = AbortSignal.any([programExited.signal, signals.ended]);
  const registration = (await waitUntilReady(program, stop, options))
    ? await register(stop, signals.forced, options)
    : undefined;
  if (registration) {
    options.onRegistered?.(registration);
    await aborted(stop);
    if (signals.ended.aborted && program.running && !registration.replaced)
      await Promise.race([
        drain(registration, `${signals.terminationSignal ?? 'a signal'} to quorate run`, options),
        aborted(signals.forced),
        exited.catch(() => {}),
      ]);
    const { replaced } = registration;
    if (signals.ended.aborted && !program.running && !replaced)
      options.report(
        'trouble',
        'the program exited before it was drained, so requests may have failed; send the signal only to quorate run, as KillMode=mixed does in a systemd unit',
      );
    if (!signals.ended.aborted && !replaced) await reportCrash(registration, await exited.catch(() => 1));
    await registration.close({ timeoutMs: deregisterMs });
    if (registration.closeError) options.report('trouble', notDeregisteredText(registration.closeError));
    else if (!registration.replaced) options.report('deregistered', 'deregistered');
  }
  signals.handOver();
  return exited;
}

/** A plain deregistration would look like an orderly shutdown to canary analysis. */
async function reportCrash(registration: Registration, code: number): Promise<void> {
  if (code === 0) return;
  await registration.setStatus('DOWN', { timeoutMs: drainGraceMs }).catch(() => {});
}

/**
 * Waits for the startup checks to pass. Returns false if the program exits or a signal arrives first.
 * @throws CommandError if the startup timeout expires; the program is stopped first
 */
async function waitUntilReady(
  program: Pick<Program, 'stop'>,
  stop: AbortSignal,
  options: RunOptions,
): Promise<boolean> {
  const { startupTimeoutMs } = options;
  const timeout = startupTimeoutMs === undefined ? undefined : timeoutSignal(startupTimeoutMs);
  const cause = await waitForChecks({
    checks: options.startChecks,
    signal: timeout ? AbortSignal.any([stop, timeout]) : stop,
    onWaiting: (reason) => options.report('waiting', `not registered yet: ${reason}`),
    reportAfterMs,
  });
  if (cause === undefined) return true;
  if (stop.aborted) return false;
  await program.stop(killAfterMs);
  throw new CommandError(
    `the program was not ready after ${formatDuration(startupTimeoutMs ?? 0)} and was stopped: ${cause}`,
  );
}

/** Retries until the instance is registered. A healthy program should not stop because the cluster is unavailable. */
async function register(
  stop: AbortSignal,
  forced: AbortSignal,
  options: RunOptions,
): Promise<Registration | undefined> {
  const giveUp = AbortSignal.any([forced, after(stop, registerGraceMs)]);
  const { client, instance, ttlMs, report } = options;
  const onStateChange = (state: RegistrationState) => {
    if (state === 'lost') report('lost', 'the registration was lost; registering again');
    if (state === 'reregistered') report('registered', 'registered again');
  };
  const onError = ({ message }: Error) => report('trouble', `cannot keep the registration; retrying: ${message}`);
  const onReplaced = () => {
    const outlook = stop.aborted ? '' : '; the program keeps running unregistered';
    report('replaced', `replaced by a newer registration with the same ID${outlook}`);
  };
  while (!stop.aborted) {
    try {
      const registration = await client.registry.register(instance, {
        ttlMs,
        signal: giveUp,
        onStateChange,
        onError,
        onReplaced,
      });
      report('registered', `registered at ${instance.address} port ${instance.port} (lease ${registration.lease})`);
      return registration;
    } catch (error) {
      if (stop.aborted) return undefined;
      if (!(error instanceof QuorateError) || !isUnavailable(error)) throw error;
      report('trouble', `not registered yet: ${error.message}  (${error.reason})`);
    }
  }
  return undefined;
}

/** Returns a signal that aborts `ms` milliseconds after `signal` does. */
function after(signal: AbortSignal, ms: number): AbortSignal {
  const controller = new AbortController();
  void aborted(signal).then(() => setTimeout(() => controller.abort(), ms).unref());
  return controller.signal;
}

/** Waits until consumers have stopped calling the program, and it has accepted their connections. Never rejects. */
export async function drain(registration: Registration, reason: string, options: RunOptions): Promise<void> {
  await waitForConsumers(registration, reason, options);
  const { address: host, port } = options.instance;
  if ((await waitForEmptyBacklog({ host, port }, backlogMs)) > 0)
    options.report(
      'trouble',
      `connections to port ${port} were not accepted within ${formatDuration(backlogMs)}, so their requests may fail`,
    );
}

async function waitForConsumers(registration: Registration, reason: string, options: RunOptions): Promise<void> {
  const { drainMs = defaultDrainMs, report } = options;
  const wait = (waitMs: number) => registration.drain({ waitMs, timeoutMs: waitMs + drainGraceMs, reason });
  report('draining', 'draining');
  try {
    let drained = await wait(drainMs);
    let extensionMs = 0;
    if (drained.remainingMs && options.drainMs === undefined) {
      report('draining', `still draining: ${pendingText(drained)}`);
      extensionMs = restOfDrainMs(drained.remainingMs);
      drained = await wait(extensionMs);
    }
    const warning = unconfirmedText(drained, options.instance);
    if (warning !== '') report('trouble', warning);
    const pending = pendingText(drained);
    if (pending === '') report('drained', `drained: ${drainedText(drained)}`);
    else report('trouble', `not drained within ${formatDuration(drainMs + extensionMs)}: ${pending}`);
  } catch (error) {
    report('trouble', `not drained: ${errorMessage(error)}`);
  }
}
