/** Carries out the steps of a plan: one phase after another, within a phase one kind after another, and lanes at once. */
import { concurrently } from '../../base/async/concurrently.js';
import { groupBy } from '../../base/collections/group-by.js';
import { CommandError } from '../../terminal/exit-codes.js';
import { escapeControls } from '../../terminal/output/table.js';
import type { Pending, PlannedStep } from './change.js';
import type { DirectoryLock } from './lock.js';
import { phases } from './resource-kind.js';

interface RunOptions {
  readonly lock: DirectoryLock;
  readonly signal: AbortSignal;
  readonly report: (message: string) => void;
  /** Receives the subjects whose steps have succeeded. */
  readonly done: string[];
}

export class StepRunner {
  private readonly started: Pending[] = [];
  /** The first failure. No step starts after it. */
  private failure: { readonly error: unknown } | undefined;

  constructor(private readonly options: RunOptions) {}

  /** Returns the releases and proposals that the steps have started. It never throws while a request is in flight. */
  async run(steps: readonly PlannedStep[]): Promise<Pending[]> {
    for (const phase of phases) {
      const inPhase = steps.filter((step) => step.phase === phase);
      for (const ofKind of groupBy(inPhase, ({ lane }) => lane?.kind ?? '').values()) {
        await concurrently(groupBy(ofKind, ({ lane }) => lane?.name ?? '').values(), (lane) =>
          this.runLane(lane).catch((error: unknown) => {
            this.failure ??= { error };
          }),
        );
        if (this.failure) throw this.failure.error;
      }
    }
    return this.started;
  }

  private async runLane(steps: readonly PlannedStep[]): Promise<void> {
    const { lock, report, done } = this.options;
    const postponed: PlannedStep[] = [];
    let lastDone: string | undefined;
    for (const step of steps) {
      let wasSent = false;
      try {
        const pending = await lock.write(() => {
          wasSent = false;
          if (this.failure) throw this.failure.error;
          if (this.options.signal.aborted) throw new CommandError('interrupted');
          wasSent = true;
          return step.run();
        });
        if (pending) this.started.push(pending);
        if (lastDone !== step.subject) report(escapeControls(`done: ${step.subject}`));
        lastDone = step.subject;
        done.push(step.subject);
      } catch (error) {
        if (!wasSent) throw error;
        // The last step is postponed only if another one has succeeded, so the retries end.
        if (step.isTooEarly?.(error) && postponed.push(step) < steps.length) continue;
        report(escapeControls(`failed: ${step.subject}`));
        throw error;
      }
    }
    if (postponed.length > 0) await this.runLane(postponed);
  }
}
