/**
 * The lifecycle of `quorate run`: register the program once it is ready, then drain and deregister it before it exits.
 */

import { formatDuration } from '../../base/duration.js';
import { QuorateError } from '../../base/errors.js';
import { timeoutSignal } from '../../base/timers.js';
import type { InstanceData, QuorateClient } from '../../client/index.js';
import type { Registration, RegistrationState } from '../../client/registration.js';
import type { Check } from '../../server/registry/checks/check.js';
import { drainedText, leftText } from '../drained.js';
import { CommandError } from '../exit-codes.js';
import type { Program } from './program.js';
import { aborted, type Signals } from './signals.js';
import { started } from './start-check.js';

export interface RunOptions {
  readonly client: QuorateClient;
  readonly instance: InstanceData;
  /** Health checks that must pass before the instance is registered. */
  readonly startChecks: readonly Check[];
  readonly ttlMs: number;
  /** How long the program may take to pass its checks. Undefined means no limit. */
  readonly startWithinMs: number | undefined;
  /** How long to wait for consumers to acknowledge the drain. */
  readonly drainMs: number;
  /** Reports progress with a machine-readable event name and a human-readable message. */
  readonly say: (event: RunEvent, sentence: string) => void;
}

export type RunEvent =
  | 'waiting'
  | 'registered'
  | 'lost'
  | 'replaced'
  | 'draining'
  | 'drained'
  | 'deregistered'
  | 'trouble';

const tellAfterMs = 5_000;
/** How long the program has to exit after SIGTERM before it is killed. */
export const killAfterMs = 10_000;
/** Extra time for the drain request beyond the wait for consumers, in case the cluster is unavailable. */
const drainGraceMs = 2_000;
/** At shutdown, how long to wait for a registration in flight, so that it can be deregistered. */
const registerGraceMs = 2_000;
/** Timeout for deregistering. If it expires, the lease's expiry removes the instance anyway. */
const deregisterMs = 5_000;

/** @returns the exit code of the program */
export async function runRegistered(
  program: Pick<Program, 'exited' | 'running' | 'stop'>,
  signals: Pick<Signals, 'ended' | 'hurried' | 'ending' | 'handOver'>,
  options: RunOptions,
): Promise<number> {
  const over = new AbortController();
  const exited = program.exited.finally(() => over.abort());
  exited.catch(() => {});
  const stop = AbortSignal.any([over.signal, signals.ended]);
  const registration = (await works(program, stop, options))
    ? await register(stop, signals.hurried, options)
    : undefined;
  if (registration) {
    await aborted(stop);
    if (signals.ended.aborted && program.running && !registration.replaced)
      await Promise.race([
        drain(registration, signals.ending, options),
        aborted(signals.hurried),
        exited.catch(() => {}),
      ]);
    const { replaced } = registration;
    await registration.close({ timeoutMs: deregisterMs });
    if (!replaced) options.say('deregistered', 'deregistered');
  }
  signals.handOver();
  return exited;
}

/**
 * Waits for the startup checks to pass. Returns false if the program exits or a signal arrives first.
 * @throws CommandError if the startup timeout expires; the program is stopped first
 */
async function works(program: Pick<Program, 'stop'>, stop: AbortSignal, options: RunOptions): Promise<boolean> {
  const { startWithinMs } = options;
  const late = startWithinMs === undefined ? undefined : timeoutSignal(startWithinMs);
  const why = await started({
    checks: options.startChecks,
    signal: late ? AbortSignal.any([stop, late]) : stop,
    onWaiting: (reason) => options.say('waiting', `not registered yet: ${reason}`),
    tellAfterMs,
  });
  if (why === undefined) return true;
  if (stop.aborted) return false;
  await program.stop(killAfterMs);
  throw new CommandError(
    `the program was not ready after ${formatDuration(startWithinMs ?? 0)} and was stopped: ${why}`,
  );
}

/** Retries until the instance is registered. A healthy program should not stop because the cluster is unavailable. */
async function register(
  stop: AbortSignal,
  hurried: AbortSignal,
  options: RunOptions,
): Promise<Registration | undefined> {
  const giveUp = AbortSignal.any([hurried, after(stop, registerGraceMs)]);
  const { client, instance, ttlMs, say } = options;
  const onStateChange = (state: RegistrationState) => {
    if (state === 'lost') say('lost', 'the registration was lost; registering again');
    if (state === 'reregistered') say('registered', 'registered again');
  };
  const onReplaced = () =>
    say('replaced', 'replaced by a newer registration with the same ID; the program keeps running unregistered');
  while (!stop.aborted) {
    try {
      const registration = await client.registry.register(instance, {
        ttlMs,
        signal: giveUp,
        onStateChange,
        onReplaced,
      });
      say('registered', `registered at ${instance.address} port ${instance.port} (lease ${registration.lease})`);
      return registration;
    } catch (error) {
      if (stop.aborted) return undefined;
      if (!(error instanceof QuorateError) || !mayPass(error)) throw error;
      say('trouble', `not registered yet: ${error.message}  (${error.reason})`);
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

function mayPass({ reason }: QuorateError): boolean {
  return (
    reason === 'UNREACHABLE' || reason === 'DEADLINE_EXCEEDED' || reason === 'NO_QUORUM' || reason === 'OVERLOADED'
  );
}

async function drain(
  registration: Registration,
  signal: NodeJS.Signals | undefined,
  options: RunOptions,
): Promise<void> {
  const { drainMs, say } = options;
  say('draining', 'draining');
  try {
    const drained = await registration.drain({
      waitMs: drainMs,
      timeoutMs: drainMs + drainGraceMs,
      reason: `${signal ?? 'a signal'} to quorate run`,
    });
    const left = leftText(drained);
    if (left === '') say('drained', `drained: ${drainedText(drained)}`);
    else say('trouble', `not all consumers acknowledged the drain within ${formatDuration(drainMs)}: ${left}`);
  } catch (error) {
    say('trouble', `not drained: ${error instanceof Error ? error.message : String(error)}`);
  }
}
