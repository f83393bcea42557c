import type { Log } from '../base/log.js';
import type { Replica } from '../replica/types.js';
import { AuditDirectory, type FileSettings } from './directory.js';
import { type Action, Actor, type AuditOutcome, entryText, type Who } from './entry.js';
import { LineBuffer } from './line-buffer.js';
import { Refusals } from './refusals.js';
import { AuditWriter } from './writer.js';

export interface AuditSettings extends FileSettings {
  /** `auto`: while users are on. */
  readonly mode: 'auto' | 'always' | 'off';
  readonly reads: boolean;
}

const off: AuditSettings = { mode: 'off', reads: false, directory: '', fileBytes: 0, files: 0 };
const minuteMs = 60_000;

/** The audit of one member: what its callers have changed, and what they were refused (docs/audit.md). */
export class Audit {
  readonly lines: LineBuffer;
  readonly refusals = new Refusals((text) => this.lines.add(text));
  private readonly directory: AuditDirectory;
  private readonly writer: AuditWriter;
  private timer: NodeJS.Timeout | undefined;

  constructor(
    private readonly replica: Replica,
    log: Log,
    readonly settings = off,
  ) {
    this.directory = new AuditDirectory(settings);
    this.writer = new AuditWriter(this.directory);
    this.lines = new LineBuffer(this.writer, this.actor({ via: 'member' }), log);
  }

  get isOn(): boolean {
    const { mode } = this.settings;
    return mode === 'auto' ? this.replica.machine.auth.enabled : mode === 'always';
  }

  actor(who: Who): Actor {
    return new Actor(this.replica.memberName, who);
  }

  /** For what is no call of the client port, such as a question to DNS. Nothing happens while the audit is off. */
  note(who: Who, what: Action, outcome: AuditOutcome, revision?: number): void {
    if (this.isOn) this.record(this.actor(who), what, outcome, revision);
  }

  /** For who has asked isOn when the action began. */
  record(actor: Actor, what: Action, outcome: AuditOutcome, revision?: number): void {
    if (outcome === 'ok' || outcome === 'unknown') this.lines.add(entryText(actor, what, outcome, revision));
    else this.refusals.add(actor, what, outcome);
  }

  start(): void {
    this.timer = setInterval(() => this.refusals.endMinute(), minuteMs).unref();
  }

  async stop(): Promise<void> {
    clearInterval(this.timer);
    this.refusals.flush();
    await this.lines.afterLines(() => this.writer.close());
  }
}
