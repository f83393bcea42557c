/**
 * Handles termination signals for all CLI commands. In a container the kernel drops signals that PID 1 has no handler
 * for, so handlers are installed at startup. Until a command takes over, they terminate the process as the default
 * action would.
 */

import { constants } from 'node:os';
import { classifyHangup, releaseClosedTerminal } from './hangup.js';
import { onNpmExit } from './npm-exit.js';
import { platform } from './platform.js';

const signals = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;
export type TerminationSignal = (typeof signals)[number];

/** These end any other process by default. Images such as nginx's make SIGQUIT the container's stop signal. */
const otherFatalSignals = ['SIGQUIT', 'SIGUSR2'] as const;

export interface TerminationListener {
  end(signal: TerminationSignal): void;
  /** Called for a SIGHUP that was sent explicitly, not by a closing terminal. By default it also ends the process. */
  onSentHangup?(): void;
}

const defaultListener: TerminationListener = { end: exitNow };
let listener = defaultListener;
let listening = false;
let stopWatchingNpm: (() => void) | undefined;

/** Installs the signal handlers. Call this as early as possible. */
export function installSignalHandlers(): void {
  if (listening) return;
  listening = true;
  for (const signal of signals) process.on(signal, onSignal);
  if (process.pid === 1) for (const signal of otherFatalSignals) process.on(signal, exitUnlessHandled);
  process.on('exit', releaseClosedTerminal);
  stopWatchingNpm = onNpmExit(onNpmGone);
}

/** Routes termination signals to `next` instead of exiting. Returns a function that restores the default. */
export function handleTerminationSignals(next: TerminationListener): () => void {
  installSignalHandlers();
  listener = next;
  return () => {
    if (listener === next) listener = defaultListener;
  };
}

/** Reports the first termination signal. A second signal exits immediately. */
export function onFirstTerminationSignal(
  callback: (signal: TerminationSignal) => void,
  onSentHangup?: () => void,
): void {
  const restore = handleTerminationSignals({
    end: (signal) => {
      restore();
      callback(signal);
    },
    ...(onSentHangup ? { onSentHangup } : {}),
  });
}

/** Acts as if SIGTERM had arrived. On Windows, a real SIGTERM would terminate the process without running handlers. */
export function requestTermination(): void {
  onSignal('SIGTERM');
}

function onNpmGone(): void {
  process.stderr.write('stopping, because the npm process that ran this command has exited\n');
  requestTermination();
}

function onSignal(signal: NodeJS.Signals): void {
  // A signal to the whole job ends npm too, even SIGHUP under nohup. That must not count as another signal.
  stopWatchingNpm?.();
  if (signal === 'SIGHUP') void onHangup();
  else listener.end(signal === 'SIGINT' ? signal : 'SIGTERM');
}

async function onHangup(): Promise<void> {
  const cause = await classifyHangup();
  if (cause === 'kept') return;
  if (cause === 'sent' && listener.onSentHangup) listener.onSentHangup();
  else listener.end('SIGHUP');
}

/** Re-raises the signal so that the parent process sees it. That does not terminate PID 1, hence the exit(). */
function exitNow(signal: TerminationSignal): void {
  process.off(signal, onSignal);
  if (platform.hasSignals) process.kill(process.pid, signal);
  process.exit(128 + constants.signals[signal]);
}

/** This is the signal's first listener, so it also counts those that were added with once(). */
function exitUnlessHandled(signal: NodeJS.Signals): void {
  if (process.listenerCount(signal) === 1) process.exit(128 + constants.signals[signal]);
}
