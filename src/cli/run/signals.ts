/** Signals that this process gets while it runs a program. */
import { takeEndSignals } from '../../member/end-signals.js';

/** Are the program's own affair, as SIGHUP is while the terminal is there. */
const others = ['SIGQUIT', 'SIGUSR1', 'SIGUSR2', 'SIGWINCH'] as const;

export class Signals {
  /** Aborted by the first signal that is to end the program. */
  readonly ended: AbortSignal;
  /** Aborted by the second: whoever sends it does not want to wait. */
  readonly hurried: AbortSignal;
  /** The signal that is to end the program. */
  ending: NodeJS.Signals | undefined;
  private handedOver = false;
  private readonly listeners: (readonly [NodeJS.Signals, () => void])[];
  private readonly giveBack: () => void;

  /** @param passOn gets the signals that are for the program: those that do not end it, and after handOver() all */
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
      // The program has a session of its own and does not notice that the terminal has gone.
      end: (signal) => end(signal === 'SIGHUP' ? 'SIGTERM' : signal),
      onSentHangup: () => passOn('SIGHUP'),
    });
    this.listeners = others.map((signal) => [signal, () => passOn(signal)] as const);
    for (const [signal, listener] of this.listeners) process.on(signal, listener);
  }

  /** Nothing is left to be done before the program ends: it gets the signal that is to end it, if there was one, and every one that comes. */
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
