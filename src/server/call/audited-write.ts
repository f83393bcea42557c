import type { Command } from '../../core/machine/commands/all.js';
import type { Outcome } from '../../core/machine/types.js';
import type { OutcomeCallback, Waiting } from '../../replica/types.js';

export interface WriteListener {
  onWritten(command: Command | Uint8Array, outcome: Outcome, wasOn: boolean): void;
  /** @param error undefined: the caller has left */
  onNoOutcome(command: Command | Uint8Array, error: unknown, wasOn: boolean): void;
}

/** A command on its way. The audit hears what becomes of it before the caller does, also if that one does not wait. */
export class AuditedWrite implements Waiting {
  private waiting: Waiting | undefined;
  private isOpen = true;

  /** @param wasOn the audit, when the command was submitted */
  constructor(
    private readonly audit: WriteListener,
    private readonly command: Command | Uint8Array,
    private readonly wasOn: boolean,
    private readonly done: OutcomeCallback,
  ) {}

  /** To be submitted with the command. */
  readonly onOutcome: OutcomeCallback = (error, outcome) => {
    this.isOpen = false;
    if (outcome) this.audit.onWritten(this.command, outcome, this.wasOn);
    else this.audit.onNoOutcome(this.command, error, this.wasOn);
    this.done(error, outcome);
  };

  submitted(waiting: Waiting): Waiting {
    this.waiting = waiting;
    return this;
  }

  cancel(): void {
    if (this.isOpen) this.audit.onNoOutcome(this.command, undefined, this.wasOn);
    this.isOpen = false;
    this.waiting?.cancel();
  }
}
