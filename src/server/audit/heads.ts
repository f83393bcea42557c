import { Serial } from '../../base/async/serial.js';
import { mebibytes } from '../../base/bytes.js';
import { limits } from '../../base/limits.js';
import type { Log } from '../../base/log.js';
import { syncDirectory } from '../../base/system/sync-directory.js';
import { advancesHead } from '../../core/machine/commands/audit-heads.js';
import { type AuditHead, emptyHead } from '../../core/model/audit-head.js';
import type { Replica } from '../../replica/types.js';
import { CommandQueue } from '../../replica/writes/command-queue.js';
import { submitAsMember } from '../../replica/writes/submit.js';
import { type AuditDirectory, isExcerpt } from './directory.js';
import { writeExcerpt } from './excerpt.js';
import type { LineBuffer } from './line-buffer.js';
import { recoverFile } from './recover.js';
import { type Expiry, expiryOf, maxBytesOf } from './retention.js';
import type { AuditWriter } from './writer.js';

/**
 * Commits the head (latest hash and length) of each audit file to replicated state, out of reach of an attacker who can
 * write to this member's disk.
 */
export class Heads {
  private readonly queue = new CommandQueue(true);
  private readonly serial = new Serial();
  /**
   * The latest hash and length of each audit file that was left open before this member restarted. Undefined until
   * recovery has run.
   */
  private recovered: readonly AuditHead[] | undefined;
  /** This process has deleted the files before this name, although the cluster may still have their heads. */
  private deletedBefore = '';

  constructor(
    private readonly replica: Replica,
    private readonly directory: AuditDirectory,
    private readonly writer: AuditWriter,
    private readonly lines: LineBuffer,
    private readonly log: Log,
  ) {}

  /**
   * The hash and length that the cluster has committed for each of this member's audit files, by file name, oldest
   * first.
   */
  get committed(): ReadonlyMap<string, AuditHead> {
    const own = this.replica.machine.auth.auditHeads.all(({ member }) => member === this.replica.memberId);
    return new Map(own.map(({ head }) => [head.file, head]));
  }

  /** The oldest audit file or excerpt to retain, or '' to retain all files. */
  get oldestKept(): string {
    return this.expiry(this.known()).oldest;
  }

  private expiry(heads: readonly AuditHead[]): Expiry {
    const expiry = expiryOf(heads, this.directory.settings, this.writer.synced);
    return expiry.oldest > this.deletedBefore ? expiry : { oldest: this.deletedBefore, tailBytes: 0 };
  }

  /** Returns the latest known head of each file, oldest file first. */
  private known(recovered = this.recovered ?? []): AuditHead[] {
    const heads = [...this.committed.values(), ...recovered, ...this.writer.synced.values()];
    return [...new Map(heads.map((head) => [head.file, head])).values()].sort((a, b) => (a.file < b.file ? -1 : 1));
  }

  /**
   * Commits each audit file's hash and length to the cluster, covering all entries so far, and deletes old files.
   * Entries are synced to disk first, or a power failure would look like truncation.
   */
  commit(): Promise<void> {
    return this.serial.runShared(async () => {
      if (!this.recovered) await this.trimBeforeRecovery();
      this.recovered ??= await this.recover();
      await this.lines.afterLines(() => this.writer.sync());
      const oldest = await this.deleteExpired(this.recovered);
      const { committed } = this;
      const moved = [...this.recovered, ...this.writer.synced.values()].filter((head) => {
        const before = committed.get(head.file);
        return head.file >= oldest && (!before || advancesHead(head, before));
      });
      const [first = oldest] = committed.keys();
      if (moved.length > 0 || first < oldest) await this.submit(moved, oldest);
      this.recovered = [];
    });
  }

  /**
   * Recovery needs a read barrier, which a member cannot pass while it has stepped aside because this log fills its
   * disk. So an oversized log is first trimmed by the heads in the local state.
   */
  private async trimBeforeRecovery(): Promise<void> {
    if ((await this.directory.bytes()) <= maxBytesOf(this.directory.settings)) return;
    const recovered = await this.closeFiles(await this.earlierFiles());
    await this.deleteExpired(recovered.map(({ head }) => head));
  }

  /** Replaces the expired files with an excerpt, and returns the oldest name that is retained. */
  private async deleteExpired(recovered: readonly AuditHead[]): Promise<string> {
    const heads = this.known(recovered);
    const { oldest, tailBytes } = this.expiry(heads);
    const hasExcerpt = isExcerpt(oldest) && heads.some(({ file }) => file === oldest);
    let kept = oldest;
    if (oldest > this.deletedBefore && !hasExcerpt) {
      const expired = heads.filter(({ file }) => file < oldest);
      kept = (await this.keepExcerpt(expired, tailBytes)) ?? oldest;
      if (tailBytes > 0) this.reportTrim(expired, tailBytes);
    }
    this.deletedBefore = kept;
    await this.directory.removeBefore(kept);
    for (const name of this.writer.synced.keys()) if (name < kept) this.writer.synced.delete(name);
    return kept;
  }

  /** Returns the excerpt's name, if one was written. */
  private async keepExcerpt(expired: readonly AuditHead[], tailBytes: number): Promise<string | undefined> {
    const previous = expired.findLastIndex(({ file }) => isExcerpt(file));
    // The files are deleted regardless, because the cause may be a full disk.
    const head = await writeExcerpt(this.directory, expired.slice(Math.max(0, previous)), tailBytes).catch(
      (error: unknown) =>
        this.log.warn({ why: String(error) }, 'failed to write the audit log excerpt; its entries are lost'),
    );
    if (!head) return undefined;
    this.writer.synced.set(head.file, head);
    return head.file;
  }

  private reportTrim(expired: readonly AuditHead[], tailBytes: number): void {
    const bytes = expired.reduce((sum, head) => sum + head.bytes, -tailBytes);
    const detail = `deleted the oldest ${mebibytes(bytes)} of the audit log, which exceeded its retention`;
    this.log.warn({ directory: this.directory.settings.directory }, detail);
    this.lines.addOwn({ action: 'audit trim', name: expired.at(-1)?.file ?? '', detail });
  }

  private async recover(): Promise<readonly AuditHead[]> {
    const { directory, lines, replica } = this;
    const earlier = await this.earlierFiles();
    if (earlier.length === 0) return [];
    await new Promise<void>((resolve, reject) => {
      replica.readBarrier(performance.now() + limits.defaultDeadlineMs, (error) => (error ? reject(error) : resolve()));
    });
    const recovered = await this.closeFiles(earlier);
    for (const { known, head } of recovered) {
      // Do not record a recovery that found no new lines while authentication is disabled. The entry would create a new
      // audit file, which the next start would have to recover and report in turn.
      if (head.lines === known.lines && !replica.machine.auth.enabled) continue;
      const detail = `it was left open; ${head.lines - known.lines} lines after line ${known.lines} are taken as found`;
      lines.addOwn({ action: 'audit recover', name: head.file, detail });
    }
    if (recovered.length > 0) await syncDirectory(directory.settings.directory);
    return recovered.map(({ head }) => head);
  }

  /** Returns the names of the files that earlier processes wrote. */
  private earlierFiles(): Promise<string[]> {
    const { directory, writer, lines } = this;
    return lines.afterLines(async () => (await directory.names()).filter((name) => !writer.synced.has(name)));
  }

  /** Closes those of the files that were left open, and returns their committed and their new heads. */
  private async closeFiles(names: readonly string[]): Promise<{ known: AuditHead; head: AuditHead }[]> {
    const { committed } = this;
    const newest = [...committed.keys()].at(-1) ?? '';
    const [oldest = ''] = committed.keys();
    const closed = [];
    for (const name of names) {
      const isNew = name > (isExcerpt(name) ? oldest : newest);
      const known = committed.get(name) ?? (isNew ? emptyHead(name) : undefined);
      if (known && !known.closed) closed.push({ known, head: await recoverFile(this.directory.pathOf(name), known) });
    }
    return closed;
  }

  private async submit(heads: readonly AuditHead[], oldest: string): Promise<void> {
    const { replica } = this;
    const ofRemovedMembers = replica.machine.auth.auditHeads.all(
      ({ member }) => !replica.members.some(({ id }) => id === member),
    );
    const gone = [...new Set(ofRemovedMembers.map(({ member }) => member))];
    const command = { kind: 'auditHeads', member: replica.memberId, heads, oldest, gone } as const;
    const { error } = await submitAsMember(replica, command, { queue: this.queue });
    if (error) throw error;
  }
}
