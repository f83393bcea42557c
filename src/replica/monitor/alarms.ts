/** The active alarms that this member knows of, both its own and those about other members. */
import type { MemberId } from '../../base/ids.js';
import type { Log } from '../../base/log.js';

/** Each kind has a section in docs/operations/runbook.md. */
export const alarmKinds = [
  'corrupt',
  'nospace',
  'disk',
  'diskfull',
  'diskstall',
  'aside',
  'clock',
  'overload',
  'snapshot',
  'fault',
  'record',
  'undo',
  'masterkey',
  'mount',
  'webhook',
  'issuer',
  'evacuation',
  'history',
  'link',
] as const;
export type AlarmKind = (typeof alarmKinds)[number];

/** Kinds of alarm that a member raises locally, so the leader may not know of them. */
export const localAlarmKinds: ReadonlySet<string> = new Set<AlarmKind>([
  'snapshot',
  'fault',
  'record',
  'masterkey',
  'mount',
  'issuer',
  'history',
  'link',
]);

export interface Alarm {
  readonly kind: AlarmKind;
  /** The affected member. */
  readonly member: MemberId;
  /** When the problem was detected, by the wall clock. */
  readonly since: number;
  /**
   * Describes the problem and the fix, for anyone who may read the cluster status. Alarms with the same message are
   * reported as one problem.
   */
  readonly message: string;
  /** Names and errors that only administrators may see. They are logged, and sent to nobody. */
  readonly detail?: string;
  /** True for a `diskfull` alarm that rejects no writes, because the quorum can do without the member. */
  readonly isContained?: boolean;
}

export class Alarms {
  private active: readonly Alarm[] = [];

  constructor(
    private readonly log: Log,
    private readonly nameOf: (member: MemberId) => string,
  ) {}

  get list(): readonly Alarm[] {
    return this.active;
  }

  /** Replaces all alarms of one kind. Logs each problem once when it is raised and once when it clears. */
  set(kind: AlarmKind, alarms: readonly Alarm[]): void {
    const before = this.active.filter((alarm) => alarm.kind === kind);
    this.active = [...this.active.filter((alarm) => alarm.kind !== kind), ...alarms];
    const messages = new Set(alarms.map(logText));
    const runbook = `docs/operations/runbook.md#alarm-${kind}`;
    for (const message of messages)
      if (!before.some((alarm) => logText(alarm) === message))
        this.log.warn({ alarm: kind, members: this.names(alarms, message), runbook }, message);
    const cleared = before.filter(({ member }) => !alarms.some((alarm) => alarm.member === member));
    if (cleared.length > 0) this.log.warn({ alarm: kind, members: this.names(cleared) }, 'alarm cleared');
  }

  private names(alarms: readonly Alarm[], message?: string): string[] {
    return alarms.flatMap((alarm) =>
      message === undefined || logText(alarm) === message ? this.nameOf(alarm.member) : [],
    );
  }
}

function logText({ message, detail }: Alarm): string {
  return detail ?? message;
}
