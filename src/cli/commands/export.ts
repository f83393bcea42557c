import type { Command } from 'commander';
import { exportHeader } from '../../base/settings/optional-protocols.js';
import { reasonOf } from '../../client/errors.js';
import { EtcdServer, RejectionError } from '../../programs/import/etcd-server.js';
import { rangeOf } from '../../programs/import/key-range.js';
import { Listing } from '../../programs/import/listing.js';
import { countKeys } from '../../programs/import/pages.js';
import { callCommand, callSettings } from '../../terminal/call.js';
import { connect } from '../../terminal/connect/grpc-js-client.js';
import { CommandError, CommandExit } from '../../terminal/exit-codes.js';
import { writeContent } from '../../terminal/output/printable.js';
import { counted } from '../../terminal/output/table.js';
import type { Terminal } from '../../terminal/terminal.js';
import { documentsRoot } from '../lines/content-types.js';
import { type Exported, exportDocuments, exportKeys } from '../lines/export-lines.js';
import { omissions } from '../lines/omissions.js';

interface ExportOptions {
  readonly prefix?: string;
  readonly documents?: string;
}

const reservedRoot = '/quorate/';

export function exportCommand(terminal: Terminal): Command {
  return callCommand('export', 'export raw keys and documents as JSON Lines for "quorate import"')
    .option('--prefix <prefix>', 'export only raw keys with this prefix')
    .option('--documents <prefix>', 'export only documents whose namespace/key starts with this prefix')
    .addHelpText(
      'after',
      `
Prints one JSON object per line:
  {"key":"a","value":"1"}
  {"document":"prod/db/url","value":"...","contentType":"text/plain"}
Data that is not UTF-8 is base64-encoded in key64 and value64. All lines come from a single revision. With only
--prefix, only raw keys are exported; with only --documents, only documents.

An export is not a backup. Standard error lists what it omits, such as histories, schemas, the values of
secrets, keys attached to leases, services, users, webhooks and issuers. "quorate backup save" backs up
everything.

Examples:
  quorate export > everything.jsonl
  quorate export --documents prod/ | quorate import - --endpoints 10.0.1.1:7101`,
    )
    .action((options: ExportOptions, command: Command) => runExport(options, command, terminal));
}

async function runExport(options: ExportOptions, command: Command, terminal: Terminal): Promise<void> {
  const { prefix, documents } = options;
  if (prefix?.startsWith(reservedRoot))
    throw new CommandError(
      `keys under ${reservedRoot} are reserved for the cluster: use --documents to export documents`,
      CommandExit.USAGE,
    );
  const { timeoutMs, format, ...servers } = callSettings(command, terminal);
  if (format === 'yaml')
    throw new CommandError(
      'exports are always JSON Lines; use "quorate config list --values -o yaml" to print documents as YAML',
      CommandExit.USAGE,
    );
  const cluster = new EtcdServer('the cluster', servers, timeoutMs, undefined, { [exportHeader]: 'true' });
  const client = connect({ ...servers, timeoutMs });
  const withKeys = prefix !== undefined || documents === undefined;
  const withDocuments = documents !== undefined || prefix === undefined;
  const exported: Exported = {
    keys: 0,
    documents: 0,
    leased: new Listing(),
    secrets: new Listing(),
    completeNamespaces: 0,
    hasZnodes: false,
  };
  let revision = '0';
  try {
    // Check both permissions before printing anything, so that a partial export is not mistaken for a complete one.
    if (withKeys) revision = await checkReadable(cluster, prefix ?? '', `key read ${prefix ?? ''}*`);
    if (withDocuments)
      revision = await checkReadable(cluster, documentsRoot + (documents ?? ''), `config read ${documents ?? ''}*`);
    if (withKeys)
      for await (const line of exportKeys(cluster, prefix ?? '', revision, exported))
        writeContent(terminal, `${line}\n`);
    if (withDocuments)
      for await (const line of exportDocuments(cluster, client.config, documents ?? '', revision, exported))
        writeContent(terminal, `${line}\n`);
    const { leased, secrets } = exported;
    const leasedNote = leased.count > 0 ? `; omitted: ${counted(leased.count, 'key')} attached to leases` : '';
    const secretsNote = secrets.count > 0 ? `; secrets without their values: ${secrets.count}` : '';
    terminal.writeError(
      `exported: ${counted(exported.keys, 'key')}, ${counted(exported.documents, 'document')}, at revision ${revision}${leasedNote}${secretsNote}`,
    );
    for await (const line of omissions({ cluster, client, revision }, options, exported)) terminal.writeError(line);
  } catch (error) {
    if (isCompacted(error))
      throw new CommandError(
        `revision ${revision} was compacted during the export, so the output is incomplete: run the export again, or take a backup with "quorate backup save"`,
      );
    throw error instanceof RejectionError ? new CommandError(error.message) : error;
  } finally {
    cluster.close();
    await client.close();
  }
}

function isCompacted(error: unknown): boolean {
  if (error instanceof RejectionError) return error.revisionUnavailable && error.message.includes('compacted');
  return reasonOf(error) === 'REVISION_COMPACTED';
}

/** Checks that the prefix may be read. Returns the current revision. */
async function checkReadable(cluster: EtcdServer, prefix: string, grant: string): Promise<string> {
  try {
    return (await countKeys(cluster, rangeOf(prefix))).revision;
  } catch (error) {
    if (!(error instanceof CommandError) || error.exitCode !== CommandExit.DENIED) throw error;
    throw new CommandError(
      `${error.message}; this export requires the permission "${grant}", or narrow it with --prefix or --documents`,
      CommandExit.DENIED,
    );
  }
}
