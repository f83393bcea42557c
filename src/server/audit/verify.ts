/**
 * Verifies a member's audit files against their hash chains and against the hashes and lengths committed to the
 * cluster.
 */
import { limits } from '../../base/limits.js';
import type { AuditHead } from '../../core/model/audit-head.js';
import { type Block, blocksOf } from './chain.js';
import { type AuditDirectory, begunAtMs, ifMissing, isExcerpt } from './directory.js';
import type { Heads } from './heads.js';

export interface Finding {
  /** The kind of damage found in an audit file. See AuditFinding in proto/quorate/v1/audit.proto. */
  readonly kind: 'changed' | 'cut' | 'added' | 'rewritten' | 'missing' | 'unknown';
  readonly firstLine: number;
  readonly lastLine: number;
}

export interface VerifiedFile {
  readonly file: string;
  readonly begunAtMs: number;
  readonly lines: number;
  readonly findings: readonly Finding[];
}

/**
 * Verifies the first audit file whose name sorts after `after`. Returns undefined if there is none.
 * @param names the files on disk. List them before committing their hashes to the cluster, because a file created after
 * the commit has no hash to verify against.
 * @param sinceMs skips files whose successor was created before this time
 */
export async function verifyNext(
  directory: AuditDirectory,
  names: readonly string[],
  heads: Heads,
  after: string,
  sinceMs: number,
): Promise<VerifiedFile | undefined> {
  const { committed } = heads;
  const known = [...committed.keys()];
  const first = known.findLast((name) => begunAtMs(name) <= sinceMs) ?? '';
  for (const file of [...new Set([...names, ...known])].sort()) {
    if (file <= after || file < first) continue;
    const head = committed.get(file);
    const findings = head && (await findingsIn(directory.pathOf(file), head).catch(ifMissing));
    if (!findings && file < heads.oldestKept) continue;
    const lines = head?.lines ?? 0;
    const wholeFile = { kind: head ? 'missing' : 'unknown', firstLine: Math.min(1, lines), lastLine: lines } as const;
    // The log is complete only from the file after an excerpt on.
    const start = isExcerpt(file) ? (known.find((name) => name > file) ?? file) : file;
    return { file, begunAtMs: begunAtMs(start), lines, findings: findings ?? [wholeFile] };
  }
  return undefined;
}

async function findingsIn(file: string, head: AuditHead): Promise<readonly Finding[]> {
  const findings: Finding[] = [];
  const add = (kind: Finding['kind'], firstLine: number, lastLine: number): void => {
    const last = findings.at(-1);
    const joins = last?.kind === kind && (last.lastLine + 1 === firstLine || findings.length >= limits.auditFindings);
    if (joins) findings.pop();
    findings.push({ kind, firstLine: joins ? last.firstLine : firstLine, lastLine });
  };
  let isPast = head.hash === '';
  let last: Block | undefined;
  for await (const block of blocksOf(file)) {
    // In a file that is still open, blocks after the committed hash are new entries, not tampering.
    if (isPast && !head.closed) break;
    if (isPast) add('added', block.firstLine, block.lines);
    else if (!block.isValid && block.hash !== undefined) add('changed', block.firstLine, block.lines);
    isPast ||= block.hash === head.hash;
    last = block;
  }
  if (isPast) return findings;
  const sealed = last?.hash === undefined ? (last?.firstLine ?? 1) - 1 : last.lines;
  if (sealed < head.lines) add('cut', sealed + 1, head.lines);
  else add('rewritten', 1, sealed);
  return findings;
}
