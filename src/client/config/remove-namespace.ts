import { configService, type RemoveNamespaceResponse } from '../../wire/proto/gen/quorate.js';
import { flag, text } from '../checks.js';
import type { Connection } from '../connection/connection.js';
import type { CallOptions } from '../options.js';

/** Options for `config.removeNamespace`. */
export interface RemoveNamespaceOptions extends CallOptions {
  /** Runs the checks and returns the contents, without removing anything. */
  readonly dryRun?: boolean;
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
}

const procedure = {
  method: configService.removeNamespace,
  convert: ({ header: _header, more, ...contents }: RemoveNamespaceResponse) => ({ more, contents }),
};

export async function removeNamespace(
  connection: Connection,
  namespace: string,
  options: RemoveNamespaceOptions = {},
): Promise<NamespaceContents> {
  const request = { namespace: text(namespace, 'namespace'), dryRun: flag(options.dryRun ?? false, 'dryRun') };
  const first = await connection.unary(procedure, request, options);
  for (let { more } = first; more; ) ({ more } = await connection.unary(procedure, request, options));
  return first.contents;
}
