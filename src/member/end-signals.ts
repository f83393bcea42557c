/**
 * The signals that end a process, at one place for all commands. For process 1 of a container the kernel drops those that nobody listens to, so somebody
 * listens from the first moment on: until a command takes them over, they end the process as they would by themselves.
 */
import { constants } from 'node:os';
import { hangup } from './hangup.js';

const signals = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;
export type EndSignal = (typeof signals)[number];

export interface EndListener {
  end(signal: EndSignal): void;
  /** SIGHUP from somebody, and not because our terminal has gone; by default it ends the process, too. */
  onSentHangup?(): void;
}

const byDefault: EndListener = { end: endNow };
let listener = byDefault;
let listening = false;

/** Call it first of all. */
export function listenForEnd(): void {
  if (listening) return;
  listening = true;
  for (const signal of signals) process.on(signal, onSignal);
}

/** From now on `next` is told, and nothing ends by itself. Returns what gives the signals back. */
export function takeEndSignals(next: EndListener): () => void {
  listenForEnd();
  listener = next;
  return () => {
    if (listener === next) listener = byDefault;
  };
}

/** The first signal; one more ends the process at once. */
export function firstEndSignal(tell: (signal: EndSignal) => void, onSentHangup?: () => void): void {
  const giveBack = takeEndSignals({
    end: (signal) => {
      giveBack();
      tell(signal);
    },
    ...(onSentHangup ? { onSentHangup } : {}),
  });
}

function onSignal(signal: NodeJS.Signals): void {
  if (signal === 'SIGHUP') void onHangup();
  else listener.end(signal === 'SIGINT' ? signal : 'SIGTERM');
}

async function onHangup(): Promise<void> {
  const what = await hangup();
  if (what === 'kept') return;
  if (what === 'sent' && listener.onSentHangup) listener.onSentHangup();
  else listener.end('SIGHUP');
}

/** So that whoever waits for us sees which signal it was; process 1 is not ended so. */
function endNow(signal: EndSignal): void {
  process.off(signal, onSignal);
  process.kill(process.pid, signal);
  process.exit(128 + constants.signals[signal]);
}
