/** Handles the signals that this process receives while it runs a program. */
import { constants } from 'node:os';
import { handleTerminationSignals } from '../../base/system/termination-signals.js';

/** Signals that are always forwarded to the program. SIGHUP is too, as long as the terminal is still open. */
const forwardedSignals = ['SIGQUIT', 'SIGUSR1', 'SIGUSR2', 'SIGWINCH'] as const;

export class Signals {
  /** Aborted by the first termination signal. */
  readonly ended: AbortSignal;
  /** Aborted by the second termination signal, which means "do not wait". */
  readonly forced: AbortSignal;
  /** The termination signal to forward to the program. */
  terminationSignal: NodeJS.Signals | undefined;
  private handedOver = false;
  private readonly listeners: (readonly [NodeJS.Signals, () => void])[];
  private readonly restoreHandlers: () => void;

  /**
   * @param forward receives the signals for the program: non-terminating ones, and all of them after handOver()
   * @param stopSignal stops the program, so it counts as a termination signal. A container image may name it too.
   */
  constructor(
    private readonly forward: (signal: NodeJS.Signals) => void,
    stopSignal?: NodeJS.Signals,
  ) {
    const first = new AbortController();
    const second = new AbortController();
    this.ended = first.signal;
    this.forced = second.signal;
    const end = (signal: NodeJS.Signals) => {
      if (this.handedOver) {
        forward(signal);
        return;
      }
      if (first.signal.aborted) second.abort();
      this.terminationSignal = signal;
      first.abort();
    };
    const receive = (signal: NodeJS.Signals) => (signal === stopSignal ? end('SIGTERM') : forward(signal));
    this.restoreHandlers = handleTerminationSignals({
      // The program runs in its own session and does not see the terminal close, so send it SIGTERM.
      end: (signal) => end(signal === 'SIGHUP' ? 'SIGTERM' : signal),
      onSentHangup: () => receive('SIGHUP'),
    });
    this.listeners = forwardedSignals.map((signal) => [signal, () => receive(signal)] as const);
    for (const [signal, listener] of this.listeners) process.on(signal, listener);
  }

  /** Ends the graceful shutdown phase: forwards the pending termination signal, if any, and all later signals. */
  handOver(): void {
    this.handedOver = true;
    if (this.terminationSignal) this.forward(this.terminationSignal);
  }

  close(): void {
    this.restoreHandlers();
    for (const [signal, listener] of this.listeners) process.off(signal, listener);
  }
}

/** Parses a name such as HUP or SIGHUP, or a number. Returns undefined unless a program can handle that signal. */
export function parseSignal(text: string): NodeJS.Signals | undefined {
  const name = `SIG${text.toUpperCase().replace(/^SIG/, '')}`;
  const names = Object.keys(constants.signals) as NodeJS.Signals[];
  const found = names.find((each) => each === name || String(constants.signals[each]) === text);
  return found === 'SIGKILL' || found === 'SIGSTOP' ? undefined : found;
}

/** Resolves when the signal is aborted. */
export function aborted(signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    if (signal.aborted) resolve();
    else signal.addEventListener('abort', () => resolve(), { once: true });
  });
}
