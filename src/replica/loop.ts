import type { Scheduler } from './options.js';

/**
 * Schedules a replica's main loop. Each iteration (a turn) handles all new input and then starts the disk write. The
 * loop stops at the first error.
 */
export class Loop {
  private isStopped = false;
  private scheduled = false;

  /**
   * @param turn handles new input
   * @param persist starts writing the turn's output. It runs after responses are sent, because encoding a batch is
   * slow.
   */
  constructor(
    private readonly scheduler: Scheduler,
    private readonly turn: () => void,
    private readonly persist: () => void,
    private readonly onFatal: (error: unknown) => void,
  ) {}

  get stopped(): boolean {
    return this.isStopped;
  }

  stop(): void {
    this.isStopped = true;
  }

  /** Schedules an iteration of the main loop, unless one is already scheduled. */
  schedule(): void {
    if (this.scheduled || this.stopped) return;
    this.scheduled = true;
    this.scheduler.defer(this.runTurn);
  }

  private readonly runTurn = (): void => {
    this.scheduled = false;
    this.attempt(this.turn);
    this.scheduler.afterResponses(this.runPersist);
  };

  private readonly runPersist = (): void => this.attempt(this.persist);

  /** Runs a step. An exception stops the member instead of reaching the caller, such as a peer connection. */
  attempt(step: () => void): void {
    if (this.stopped) return;
    try {
      step();
    } catch (error) {
      // A step that failed halfway may have left the state inconsistent, so no further step may run.
      this.stop();
      this.onFatal(error);
    }
  }
}
