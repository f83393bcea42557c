import { interruptedRemoval } from '../../base/documents/interrupted-removal.js';
import { QuorateError } from '../../base/errors.js';
import { limits } from '../../base/limits.js';
import { configService, type RemoveNamespaceResponse } from '../../wire/proto/gen/quorate.js';
import { flag, text } from '../checks.js';
import type { Connection } from '../connection/connection.js';
import { afterProgress } from '../errors.js';
import type { CallOptions } from '../options.js';

/** Options for `config.removeNamespace`. */
export interface RemoveNamespaceOptions extends CallOptions {
  /** Runs the checks and returns the contents, without removing anything. */
  readonly dryRun?: boolean | undefined;
  /** Leaves roles, tokens, workload rules and webhooks as they are. They then apply to the next owner of the name. */
  readonly keepAccess?: boolean | undefined;
}

/** A record that loses a namespace. A token, workload rule or webhook that names nothing else is removed. */
export interface RemovedAccess {
  /** `grant` for a role, `token` for a token or workload rule, or `webhook`. */
  readonly kind: string;
  readonly name: string;
  /** A token's user, or empty. */
  readonly user: string;
  /** Says what happens to the record, for people. */
  readonly description: string;
}

/** The contents of a namespace before its removal. */
export interface NamespaceContents {
  /** False if nothing was stored for the namespace. */
  readonly exists: boolean;
  /** The documents that were not deleted. */
  readonly documents: number;
  readonly deletedDocuments: number;
  /** The versions in the histories of all documents. */
  readonly versions: number;
  /** The services that had settings. */
  readonly services: number;
  readonly schemas: number;
  readonly policies: number;
  readonly requiresReview: boolean;
  readonly openProposals: number;
  readonly quotas: number;
  /** The directories of `quorate apply` that managed nothing else. Their records are removed too. */
  readonly directories: readonly string[];
  /** The roles, tokens and webhooks that lose the namespace. Empty with `keepAccess`. */
  readonly access: readonly RemovedAccess[];
}

const procedure = {
  method: configService.removeNamespace,
  convert: ({ header: _header, more, access, ...counts }: RemoveNamespaceResponse) => ({
    more,
    contents: {
      ...counts,
      access: access.map(({ kind, name, user, description }) => ({ kind, name, user, description })),
    },
  }),
};

export async function removeNamespace(
  connection: Connection,
  namespace: string,
  options: RemoveNamespaceOptions = {},
): Promise<NamespaceContents> {
  const request = {
    namespace: text(namespace, 'namespace'),
    dryRun: flag(options.dryRun ?? false, 'dryRun'),
    keepAccess: flag(options.keepAccess ?? false, 'keepAccess'),
  };
  // A request that fails over reports only what its first attempt has left, so the contents need a request of their own.
  const { contents } = await connection.unary(procedure, { ...request, dryRun: true }, options);
  if (request.dryRun) return contents;
  let completed = 0;
  try {
    while ((await connection.unary({ ...procedure, writes: true }, request, options)).more) completed++;
  } catch (error) {
    const thrown = completed > 0 ? afterProgress(error) : error;
    throw thrown instanceof QuorateError && contents.exists
      ? withProgress(thrown, namespace, contents, completed)
      : thrown;
  }
  return contents;
}

/** @param completed the number of requests that have removed their share of the documents */
function withProgress(
  error: QuorateError,
  namespace: string,
  before: NamespaceContents,
  completed: number,
): QuorateError {
  const total = before.documents + before.deletedDocuments;
  const [inLast, remaining] = [countOf(error.metadata.erased), countOf(error.metadata.remaining)];
  const confirmed = completed * limits.purgedDocumentsPerCall + (inLast ?? 0);
  const erased = Math.max(confirmed, total - (remaining ?? total));
  const isUntouched = erased === 0 && inLast === undefined && remaining !== undefined;
  return isUntouched ? error : interruptedRemoval(error, namespace, { erased, remaining, total });
}

function countOf(digits = ''): number | undefined {
  return /^\d{1,15}$/.test(digits) ? Number(digits) : undefined;
}
