/** Reads and verifies the audit log of individual members (see docs/operations/audit.md). */
import { limits } from '../../base/limits.js';
import {
  auditService,
  type ListAuditResponse,
  type VerifyAuditResponse,
  type AuditEntry as WireEntry,
} from '../../wire/proto/gen/quorate.js';
import { invalidArgument } from '../checks.js';
import type { Connection } from '../connection/connection.js';
import type { CallOptions } from '../options.js';

/** One entry in a member's audit log. docs/operations/audit.md explains the fields. */
export interface AuditEntry {
  readonly time: Date;
  /** The member that recorded the entry. */
  readonly member: string;
  /** The authenticated user, if any. */
  readonly user: string | undefined;
  /** How the caller authenticated: for example `password`, `token`, `jwt`, `certificate`, `anonymous` or `invalid`. */
  readonly via: string;
  /** The name of the token that was used, if any. */
  readonly token: string | undefined;
  /** Set if that token had been revoked. Otherwise a token with `via` `invalid` had expired. */
  readonly revoked?: true;
  /** The `sub` claim of the JWT that was used, or that the token was derived from. */
  readonly sub?: string;
  /** The pod or CI run that the JWT names, such as `pod api-5d9c`. */
  readonly workload?: string;
  /** The client's address. */
  readonly from: string | undefined;
  readonly protocol: string | undefined;
  /** The gRPC method or HTTP route. */
  readonly call: string | undefined;
  /** The action, such as `config put`. */
  readonly action: string;
  /** The name of the affected resource. */
  readonly name: string | undefined;
  readonly detail: string | undefined;
  /** `ok`, `unknown`, or an error reason. */
  readonly outcome: string;
  /** The store revision of the change, if any. */
  readonly revision: number | undefined;
  /** The number of occurrences. Greater than 1 if repeated denials were combined into one entry. */
  readonly count: number;
}

/** Options for `audit.verify` and `audit.list`. */
export interface AuditOptions extends CallOptions {
  /** Ignores audit data from before this time. */
  readonly since?: Date | undefined;
}

/** Filters for `audit.list`. */
export interface AuditQuery extends AuditOptions {
  /** Filters by user name, or by `anonymous`. */
  readonly who?: string | undefined;
  /** Filters by resource name, or by a prefix followed by `*`. */
  readonly what?: string | undefined;
  /** Filters by the name of the token or workload rule that the caller presented. */
  readonly tokenName?: string | undefined;
  /** Returns only requests that were denied or failed. */
  readonly refused?: boolean | undefined;
  /** Includes successful logins. */
  readonly logins?: boolean | undefined;
  /** The maximum number of entries to return, counting back from the newest. Default: 100. */
  readonly limit?: number | undefined;
}

/** The result of `audit.list`. */
export interface AuditList {
  /** True if auditing is enabled on the member. */
  readonly recording: boolean;
  /** The entries, oldest first. */
  readonly entries: readonly AuditEntry[];
  /** Set if members have been removed in this period. No remaining member has their entries. */
  readonly removedMembers?: readonly string[];
}

/** A problem found in an audit file. */
export interface AuditFinding {
  readonly file: string;
  /** The kind of problem: `changed`, `cut`, `added`, `rewritten`, `missing` or `unknown`. */
  readonly kind: string;
  /** The first affected line, counting from 1, or 0 if unknown. */
  readonly firstLine: number;
  /** The last affected line. */
  readonly lastLine: number;
}

/** The result of `audit.verify`. */
export interface AuditVerification {
  /** True if auditing is enabled on the member. */
  readonly recording: boolean;
  /** The number of verified files. */
  readonly files: number;
  /** The total number of lines that those files should have. */
  readonly lines: number;
  /** When the oldest verified file was created. */
  readonly since: Date | undefined;
  /** The problems found. Empty if all files are intact. */
  readonly findings: readonly AuditFinding[];
}

/**
 * Reads audit logs. Available as `quorate.audit`. Each member records only its own clients, so query every member.
 * Requires the `audit` permission. `timeoutMs` applies to each page or file.
 */
export class AuditClient {
  /** @internal Created by `connect()`. */
  constructor(private readonly connection: Connection) {}

  /**
   * Lists the latest audit entries of one member.
   * @param endpoint One of the client's endpoints.
   */
  async list(endpoint: string, query: AuditQuery = {}): Promise<AuditList> {
    const { who, what, tokenName, refused, logins, limit = 100 } = query;
    if (!Number.isSafeInteger(limit) || limit < 1) throw invalidArgument('limit', 'a positive integer', limit);
    const only = this.connection.endpointAt(endpoint);
    const filter = { who, what, tokenName, refused, logins, sinceMs: sinceMsOf(query) };
    const entries: AuditEntry[] = [];
    let removed: Pick<AuditList, 'removedMembers'> = {};
    for (let pageToken = ''; ; ) {
      const request = { ...filter, pageToken, limit: Math.min(limit - entries.length, limits.auditPageEntries) };
      const page = await this.connection.unary(procedures.list, request, query, only);
      entries.push(...page.entries.map(entryOf));
      if (page.removedMembers.length > 0) removed = { removedMembers: page.removedMembers };
      pageToken = page.nextPageToken;
      if (pageToken === '' || entries.length >= limit)
        return { recording: page.recording, entries: entries.slice(0, limit).reverse(), ...removed };
    }
  }

  /**
   * Verifies that a member's audit files have not been modified.
   * @param endpoint One of the client's endpoints.
   */
  async verify(endpoint: string, options: AuditOptions = {}): Promise<AuditVerification> {
    const only = this.connection.endpointAt(endpoint);
    const sinceMs = sinceMsOf(options);
    const next = (after: string) => this.connection.unary(procedures.verify, { after, sinceMs }, options, only);
    const files: VerifyAuditResponse[] = [];
    let response = await next('');
    for (; response.file !== ''; response = await next(response.file)) files.push(response);
    return {
      recording: response.recording,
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
  if (!(since instanceof Date) || Number.isNaN(since.getTime())) throw invalidArgument('since', 'a Date', since);
  return Math.max(0, since.getTime());
}

function entryOf(entry: WireEntry): AuditEntry {
  return {
    time: new Date(entry.atMs),
    member: entry.member,
    user: entry.user || undefined,
    via: entry.via,
    token: entry.token || undefined,
    ...(entry.revoked && { revoked: true }),
    ...(entry.sub && { sub: entry.sub }),
    ...(entry.workload && { workload: entry.workload }),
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
