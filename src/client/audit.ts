/** The audit of single members (docs/operations/audit.md). */
import { limits } from '../base/limits.js';
import {
  auditService,
  type ListAuditResponse,
  type VerifyAuditResponse,
  type AuditEntry as WireEntry,
} from '../wire/proto/gen/quorate.js';
import { wrong } from './checks.js';
import type { Connection } from './connection.js';
import type { CallOptions } from './options.js';

export interface AuditEntry {
  readonly time: Date;
  readonly member: string;
  readonly user: string | undefined;
  /** `password`, `token`, `certificate`, `anonymous`, `invalid`, `local` or `member`. */
  readonly via: string;
  /** Its name. */
  readonly token: string | undefined;
  readonly from: string | undefined;
  readonly protocol: string | undefined;
  readonly call: string | undefined;
  /** Such as `config put`. */
  readonly action: string;
  readonly name: string | undefined;
  readonly detail: string | undefined;
  /** `ok`, `unknown`, or the reason of an error. */
  readonly outcome: string;
  readonly revision: number | undefined;
  /** More than 1 where refusals are folded. */
  readonly count: number;
}

export interface AuditOptions extends CallOptions {
  readonly since?: Date | undefined;
}

export interface AuditQuery extends AuditOptions {
  /** A user, or `anonymous`. */
  readonly who?: string | undefined;
  /** A name, or a prefix and `*`. */
  readonly what?: string | undefined;
  readonly refused?: boolean | undefined;
  /** Also logins that succeeded. */
  readonly logins?: boolean | undefined;
  /** So many of the newest; 100 unless told. */
  readonly limit?: number | undefined;
}

export interface AuditList {
  /** The member's audit is on. */
  readonly recording: boolean;
  /** Oldest first. */
  readonly entries: readonly AuditEntry[];
}

export interface AuditFinding {
  readonly file: string;
  /** `changed`, `cut`, `added`, `rewritten`, `missing` or `unknown`. */
  readonly kind: string;
  /** From 1; 0: no lines are known. */
  readonly firstLine: number;
  readonly lastLine: number;
}

export interface AuditVerification {
  /** The member's audit is on. */
  readonly recording: boolean;
  readonly files: number;
  readonly lines: number;
  /** When the oldest of these files was begun. */
  readonly since: Date | undefined;
  readonly findings: readonly AuditFinding[];
}

/** `quorate.audit`. Each member records its own callers, so ask all. Needs the grant `audit`; `timeoutMs` is for each page or file. */
export class AuditClient {
  /** Made by connect(). */
  constructor(private readonly connection: Connection) {}

  /** @param endpoint one of the client's */
  async list(endpoint: string, query: AuditQuery = {}): Promise<AuditList> {
    const { who, what, refused, logins, limit = 100 } = query;
    if (!Number.isSafeInteger(limit) || limit < 1) throw wrong('limit', 'a whole number from 1 on', limit);
    const only = this.connection.endpointAt(endpoint);
    const filter = { who, what, refused, logins, sinceMs: sinceMsOf(query) };
    const entries: AuditEntry[] = [];
    for (let pageToken = ''; ; ) {
      const request = { ...filter, pageToken, limit: Math.min(limit - entries.length, limits.auditPageEntries) };
      const page = await this.connection.unary(procedures.list, request, query, only);
      entries.push(...page.entries.map(entryOf));
      pageToken = page.nextPageToken;
      if (pageToken === '' || entries.length >= limit) return { recording: page.recording, entries: entries.reverse() };
    }
  }

  /** Whether its files are as the member wrote them. @param endpoint one of the client's */
  async verify(endpoint: string, options: AuditOptions = {}): Promise<AuditVerification> {
    const only = this.connection.endpointAt(endpoint);
    const sinceMs = sinceMsOf(options);
    const next = (after: string) => this.connection.unary(procedures.verify, { after, sinceMs }, options, only);
    const files: VerifyAuditResponse[] = [];
    let answer = await next('');
    for (; answer.file !== ''; answer = await next(answer.file)) files.push(answer);
    return {
      recording: answer.recording,
      files: files.length,
      lines: files.reduce((sum, { lines }) => sum + lines, 0),
      since: files[0] && new Date(files[0].begunAtMs),
      findings: files.flatMap(({ file, findings }) =>
        findings.map(({ kind, firstLine, lastLine }) => ({ file, kind, firstLine, lastLine })),
      ),
    };
  }
}

function sinceMsOf({ since = new Date(0) }: AuditOptions): number {
  if (!(since instanceof Date) || Number.isNaN(since.getTime())) throw wrong('since', 'a Date', since);
  return Math.max(0, since.getTime());
}

function entryOf(entry: WireEntry): AuditEntry {
  return {
    time: new Date(entry.atMs),
    member: entry.member,
    user: entry.user || undefined,
    via: entry.via,
    token: entry.token || undefined,
    from: entry.from || undefined,
    protocol: entry.protocol || undefined,
    call: entry.call || undefined,
    action: entry.action,
    name: entry.name || undefined,
    detail: entry.detail || undefined,
    outcome: entry.outcome,
    revision: entry.revision || undefined,
    count: entry.count,
  };
}

const procedures = {
  list: { method: auditService.list, convert: (page: ListAuditResponse) => page },
  verify: { method: auditService.verify, convert: (file: VerifyAuditResponse) => file },
};
