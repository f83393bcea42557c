import type { Command } from '../../core/machine/commands/all.js';
import type { Outcome } from '../../core/machine/types.js';
import type { OutcomeCallback, RequestHandle } from '../../replica/types.js';

export interface WriteListener {
  onWritten(command: Command | Uint8Array, outcome: Outcome, wasOn: boolean): void;
  /**
   * Called when a command's outcome did not arrive.
   * @param error undefined if the client disconnected
   */
  onNoOutcome(command: Command | Uint8Array, error: unknown, wasOn: boolean): void;
}

/** A command in flight. Its outcome is audited before the caller is notified, even if the caller has disconnected. */
export class AuditedWrite implements RequestHandle {
  private waiting: RequestHandle | undefined;
  private isOpen = true;

  /** @param wasOn whether auditing was enabled when the command was submitted */
  constructor(
    private readonly audit: WriteListener,
    private readonly command: Command | Uint8Array,
    private readonly wasOn: boolean,
    private readonly done: OutcomeCallback,
  ) {}

  /** The callback to submit with the command. */
  readonly onOutcome: OutcomeCallback = (error, outcome) => {
    this.isOpen = false;
    if (outcome) this.audit.onWritten(this.command, outcome, this.wasOn);
    else this.audit.onNoOutcome(this.command, error, this.wasOn);
    this.done(error, outcome);
  };

  submitted(waiting: RequestHandle): RequestHandle {
    this.waiting = waiting;
    return this;
  }

  cancel(): void {
    if (this.isOpen) this.audit.onNoOutcome(this.command, undefined, this.wasOn);
    this.isOpen = false;
    this.waiting?.cancel();
  }
}
