/** What an operator has to see to, as far as this member has heard: it tells of its own alarms and of those of the others. */
import type { MemberId } from '../../base/ids.js';
import type { Log } from '../../base/log.js';

/** Each has its entry in the runbook of docs/operations/runbook.md. */
export const alarmKinds = ['corrupt', 'nospace', 'clock', 'snapshot', 'fault', 'record', 'undo'] as const;
export type AlarmKind = (typeof alarmKinds)[number];

export interface Alarm {
  readonly kind: AlarmKind;
  /** Whom it is about. */
  readonly member: MemberId;
  /** When it was found, by the wall clock. */
  readonly since: number;
  /** What is wrong, and what to do. Alarms that share it are one matter. */
  readonly message: string;
}

export class Alarms {
  private present: readonly Alarm[] = [];

  constructor(
    private readonly log: Log,
    private readonly nameOf: (member: MemberId) => string,
  ) {}

  get list(): readonly Alarm[] {
    return this.present;
  }

  /** All that there is of one kind now. Each matter is worth a line when it begins, and one when it is over. */
  set(kind: AlarmKind, alarms: readonly Alarm[]): void {
    const before = this.present.filter((alarm) => alarm.kind === kind);
    this.present = [...this.present.filter((alarm) => alarm.kind !== kind), ...alarms];
    const messages = new Set(alarms.map(({ message }) => message));
    const runbook = `docs/operations/runbook.md#alarm-${kind}`;
    for (const message of messages)
      if (!before.some((alarm) => alarm.message === message))
        this.log.warn({ alarm: kind, members: this.names(alarms, message), runbook }, message);
    const over = before.filter(({ member }) => !alarms.some((alarm) => alarm.member === member));
    if (over.length > 0) this.log.warn({ alarm: kind, members: this.names(over) }, 'the alarm is over');
  }

  private names(alarms: readonly Alarm[], message?: string): string[] {
    return alarms.flatMap((alarm) =>
      message === undefined || alarm.message === message ? this.nameOf(alarm.member) : [],
    );
  }
}
