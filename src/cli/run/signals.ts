/** Handles the signals that this process receives while it runs a program. */
import { takeEndSignals } from '../../member/end-signals.js';

/** Signals that are always forwarded to the program. SIGHUP is too, as long as the terminal is still open. */
const others = ['SIGQUIT', 'SIGUSR1', 'SIGUSR2', 'SIGWINCH'] as const;

export class Signals {
  /** Aborted by the first termination signal. */
  readonly ended: AbortSignal;
  /** Aborted by the second termination signal, which means "do not wait". */
  readonly hurried: AbortSignal;
  /** The termination signal to forward to the program. */
  ending: NodeJS.Signals | undefined;
  private handedOver = false;
  private readonly listeners: (readonly [NodeJS.Signals, () => void])[];
  private readonly giveBack: () => void;

  /** @param forward receives the signals for the program: non-terminating ones, and all of them after handOver() */
  constructor(private readonly passOn: (signal: NodeJS.Signals) => void) {
    const first = new AbortController();
    const second = new AbortController();
    this.ended = first.signal;
    this.hurried = second.signal;
    const end = (signal: NodeJS.Signals) => {
      if (this.handedOver) {
        passOn(signal);
        return;
      }
      if (first.signal.aborted) second.abort();
      this.ending = signal;
      first.abort();
    };
    this.giveBack = takeEndSignals({
      // The program runs in its own session and does not see the terminal close, so send it SIGTERM.
      end: (signal) => end(signal === 'SIGHUP' ? 'SIGTERM' : signal),
      onSentHangup: () => passOn('SIGHUP'),
    });
    this.listeners = others.map((signal) => [signal, () => passOn(signal)] as const);
    for (const [signal, listener] of this.listeners) process.on(signal, listener);
  }

  /** Ends the graceful shutdown phase: forwards the pending termination signal, if any, and all later signals. */
  handOver(): void {
    this.handedOver = true;
    if (this.ending) this.passOn(this.ending);
  }

  close(): void {
    this.giveBack();
    for (const [signal, listener] of this.listeners) process.off(signal, listener);
  }
}

/** Resolves when the signal is aborted. */
export function aborted(signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    if (signal.aborted) resolve();
    else signal.addEventListener('abort', () => resolve(), { once: true });
  });
}
