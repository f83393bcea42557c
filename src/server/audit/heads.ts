import { MEMBER } from '../../base/ids.js';
import { since } from '../../base/levels.js';
import { limits } from '../../base/limits.js';
import { Serial } from '../../base/serial.js';
import { syncDirectory } from '../../base/sync-directory.js';
import { isAfter } from '../../core/machine/commands/audit-heads.js';
import { asError } from '../../core/machine/failure.js';
import { type AuditHead, emptyHead } from '../../core/model/audit-head.js';
import type { OutcomeCallback, Replica } from '../../replica/types.js';
import { CommandQueue } from '../../replica/writes/command-queue.js';
import type { AuditDirectory } from './directory.js';
import type { LineBuffer } from './line-buffer.js';
import { recoverFile } from './recover.js';
import type { AuditWriter } from './writer.js';

/** Has the cluster keep a head for each file of this member, where whoever can write to its disk does not reach. */
export class Heads {
  private readonly queue = new CommandQueue(true);
  private readonly serial = new Serial();
  /** Of the files that earlier runs have left open; undefined: not looked at yet. */
  private recovered: readonly AuditHead[] | undefined;

  constructor(
    private readonly replica: Replica,
    private readonly directory: AuditDirectory,
    private readonly writer: AuditWriter,
    private readonly lines: LineBuffer,
  ) {}

  /** By file, oldest first. */
  get committed(): ReadonlyMap<string, AuditHead> {
    const own = this.replica.machine.auth.auditHeads.all(({ member }) => member === this.replica.memberId);
    return new Map(own.map(({ head }) => [head.file, head]));
  }

  /**
   * Files before this one are due to go; empty: none. It goes by bytes, so the short files of restarts cost no history; and by heads, so files that somebody
   * has put there excuse no removal.
   */
  get oldestKept(): string {
    const { files, fileBytes } = this.directory.settings;
    const heads = [...this.committed.values(), ...(this.recovered ?? []), ...this.writer.synced.values()];
    const sizes = new Map(heads.map(({ file, bytes }) => [file, bytes]));
    let bytes = 0;
    for (const [at, name] of [...sizes.keys()].sort().reverse().slice(1).entries()) {
      bytes += sizes.get(name) ?? 0;
      if (bytes >= (files - 1) * fileBytes || at + 2 >= limits.auditFiles) return name;
    }
    return '';
  }

  /** Covers all lines so far, and removes old files. Lines are synced first, or a power cut would look like a cut tail. */
  commit(): Promise<void> {
    return this.serial.runShared(async () => {
      this.recovered ??= await this.recover();
      await this.lines.afterLines(() => this.writer.sync());
      const heads = [...this.recovered, ...this.writer.synced.values()];
      if (heads.length === 0) return;
      const oldest = this.oldestKept;
      await this.directory.removeBefore(oldest);
      for (const name of this.writer.synced.keys()) if (name < oldest) this.writer.synced.delete(name);
      if (this.replica.machine.level < since.users) return;
      const { committed } = this;
      const moved = heads.filter((head) => {
        const before = committed.get(head.file);
        return head.file >= oldest && (!before || isAfter(head, before));
      });
      if (moved.length > 0) await this.submit(moved, oldest);
      this.recovered = [];
    });
  }

  private async recover(): Promise<readonly AuditHead[]> {
    const { directory, writer, lines, replica } = this;
    const earlier = await lines.afterLines(async () =>
      (await directory.names()).filter((name) => !writer.synced.has(name)),
    );
    if (earlier.length === 0) return [];
    await new Promise<void>((resolve, reject) => {
      replica.readBarrier(deadline(), (error) => (error ? reject(error) : resolve()));
    });
    const { committed } = this;
    const newest = [...committed.keys()].at(-1) ?? '';
    const heads: AuditHead[] = [];
    for (const name of earlier) {
      const known = committed.get(name) ?? (name > newest ? emptyHead(name) : undefined);
      if (!known || known.closed) continue;
      const head = await recoverFile(directory.pathOf(name), known);
      heads.push(head);
      // With users off a line would begin a file, which the next start would tell of again.
      if (head.lines === known.lines && !replica.machine.auth.enabled) continue;
      const detail = `it was left open; ${head.lines - known.lines} lines after line ${known.lines} are taken as found`;
      lines.addOwn({ action: 'audit recover', name, detail });
    }
    if (heads.length > 0) await syncDirectory(directory.settings.directory);
    return heads;
  }

  private submit(heads: readonly AuditHead[], oldest: string): Promise<void> {
    const { replica } = this;
    const strange = replica.machine.auth.auditHeads.all(
      ({ member }) => !replica.members.some(({ id }) => id === member),
    );
    const gone = [...new Set(strange.map(({ member }) => member))];
    const command = { kind: 'auditHeads', member: replica.memberId, heads, oldest, gone } as const;
    return new Promise((resolve, reject) => {
      const done: OutcomeCallback = (error, outcome) => {
        if (outcome?.result.kind === 'error') reject(asError(outcome.result));
        else if (error) reject(error);
        else resolve();
      };
      replica.submit(command, '', deadline(), done, this.queue, MEMBER);
    });
  }
}

function deadline(): number {
  return performance.now() + limits.defaultDeadlineMs;
}
