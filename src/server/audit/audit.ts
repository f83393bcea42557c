import { Serial } from '../../base/async/serial.js';
import { within } from '../../base/async/timers.js';
import { QuorateError } from '../../base/errors.js';
import type { Boundary } from '../../base/faults.js';
import { limits } from '../../base/limits.js';
import type { Log } from '../../base/log.js';
import type { Replica } from '../../replica/types.js';
import type { ListAuditRequest } from '../../wire/proto/gen/quorate.js';
import { DeniedRequests } from './denied-requests.js';
import { AuditDirectory } from './directory.js';
import { type Action, Actor, type AuditOutcome, entryText, type Who } from './entry.js';
import { Heads } from './heads.js';
import { LineBuffer } from './line-buffer.js';
import { listPage, type Page } from './list.js';
import { type RetentionSettings, retentionFor } from './retention.js';
import { type VerifiedFile, verifyNext } from './verify.js';
import { AuditWriter } from './writer.js';

export interface AuditSettings extends RetentionSettings {
  /** `auto` records only while authentication is enabled. */
  readonly mode: 'auto' | 'always' | 'off';
  readonly reads: boolean;
}

const off: AuditSettings = { mode: 'off', reads: false, directory: '', fileBytes: 0, files: 0 };
const committing = 'committing the head';
const minuteMs = 60_000;
const commitAtStopMs = 500;
const closeMs = 1_000;

/** One member's audit log of writes and denied requests (docs/operations/audit.md). */
export class Audit {
  readonly waitsUntilCurrent = false;
  readonly lines: LineBuffer;
  readonly denials = new DeniedRequests((text) => this.lines.add(text));
  private readonly directory: AuditDirectory;
  private readonly writer: AuditWriter;
  private readonly heads: Heads;
  private readonly readers = new Serial();
  private readonly boundary: Boundary;
  private fitted: Promise<void> | undefined;
  private timer: NodeJS.Timeout | undefined;

  constructor(
    private readonly replica: Replica,
    private readonly log: Log,
    readonly settings = off,
  ) {
    this.boundary = replica.faults.boundary('audit', log);
    this.directory = new AuditDirectory(settings);
    this.writer = new AuditWriter(this.directory, () => void this.commit());
    this.lines = new LineBuffer(this.writer, this.actor({ via: 'member' }), log);
    this.heads = new Heads(replica, this.directory, this.writer, this.lines, log);
  }

  get isOn(): boolean {
    const { mode } = this.settings;
    return mode === 'auto' ? this.replica.machine.auth.enabled : mode === 'always';
  }

  actor(who: Who): Actor {
    return new Actor(this.replica.memberName, who);
  }

  /**
   * Records an action that did not arrive on the client port, such as a DNS query. Does nothing while auditing is off.
   */
  note(who: Who, what: Action, outcome: AuditOutcome, revision?: number): void {
    if (this.isOn) this.record(this.actor(who), what, outcome, revision);
  }

  /** Records an action unconditionally. The caller must have checked `isOn` when the action started. */
  record(actor: Actor, what: Action, outcome: AuditOutcome, revision?: number): void {
    if (outcome === 'ok' || outcome === 'unknown') this.lines.add(entryText(actor, what, outcome, revision));
    else this.denials.add(actor, what, outcome);
  }

  /** Returns one page of this member's audit log, newest entries first (see listPage). */
  list(request: ListAuditRequest, scanBytes?: number): Promise<Page> {
    return this.read(async () => {
      await this.lines.flush();
      return listPage(this.directory, request, scanBytes);
    });
  }

  /** Verifies the next audit file whose name sorts after `after`. The member must have passed a read barrier. */
  verifyNext(after: string, sinceMs: number): Promise<VerifiedFile | undefined> {
    return this.read(async () => {
      const names = await this.directory.names();
      await this.commitHeads();
      return verifyNext(this.directory, names, this.heads, after, sinceMs);
    });
  }

  start(): void {
    if (this.settings.mode === 'off') return;
    // Commit the audit files' latest hashes to the cluster now. If there is no leader yet, the timer below retries
    // after a minute.
    void this.boundary.round(committing, () => this.commitHeads().catch(rethrowBugs));
    this.timer = setInterval(() => {
      this.boundary.retry('summarizing denied requests', () => this.denials.endMinute());
      void this.commit();
    }, minuteMs).unref();
  }

  /**
   * Commits the audit files' latest hashes before shutdown starts. If all members stop together, quorum is lost by the
   * time stop() runs.
   */
  async beforeStop(): Promise<void> {
    this.denials.flush();
    await within(this.commit(), commitAtStopMs, { ref: false });
  }

  /** Each wait is bounded, so that a hung disk or a lost quorum cannot block shutdown. */
  async stop(): Promise<void> {
    clearInterval(this.timer);
    this.denials.flush();
    const closed = this.lines.afterLines(() => this.writer.close());
    await within(
      closed.catch((error: unknown) => this.log.warn({ why: String(error) }, 'failed to close the audit log file')),
      closeMs,
      { ref: false },
    );
    await within(this.commit(), commitAtStopMs, { ref: false });
  }

  private async commit(): Promise<void> {
    if (this.settings.mode === 'off') return;
    await this.boundary.round(committing, () => this.commitHeads().catch(this.onCommitFailed));
  }

  /** The volume is measured here, and only once, so that a hung one does not hold up the member's start. */
  private async commitHeads(): Promise<void> {
    const { settings, directory, log } = this;
    if (settings.mode !== 'off')
      this.fitted ??= retentionFor(settings, log).then((retention) => {
        directory.settings = { ...settings, ...retention };
      });
    await this.fitted;
    await this.heads.commit();
  }

  private readonly onCommitFailed = (error: unknown): void => {
    rethrowBugs(error);
    if (error instanceof QuorateError && error.reason === 'MEMBER_STOPPING') return;
    this.log.warn(
      { why: String(error) },
      'failed to commit the audit log hash; the newest entries are not yet tamper-evident',
    );
  };

  private async read<T>(step: () => Promise<T>): Promise<T> {
    if (this.readers.size >= limits.auditReaders)
      throw new QuorateError('OVERLOADED', 'too many concurrent audit log reads');
    this.denials.flush();
    return this.readers.run(step).catch((error: NodeJS.ErrnoException) => {
      throw error.syscall ? new QuorateError('AUDIT_UNREADABLE', `cannot read the audit log: ${error.message}`) : error;
    });
  }
}

/** Quorum loss and disk errors are expected. Any other error is a bug. */
function rethrowBugs(error: unknown): void {
  if (!(error instanceof QuorateError || (error instanceof Error && 'syscall' in error))) throw error;
}
