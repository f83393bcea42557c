import { hostname } from 'node:os';
import type { Command } from 'commander';
import { isDenial, QuorateError } from '../../../base/errors.js';
import { warnIfOrphansLeak } from '../../../base/system/orphans.js';
import type { ConsumerOptions } from '../../../client/options.js';
import { QuorateClient } from '../../../client/quorate-client.js';
import { aborted } from '../../../programs/run/signals.js';
import { SyncDirectory } from '../../../programs/sync/directory.js';
import { runHook } from '../../../programs/sync/hook.js';
import { commandOption, hookOf, timeoutOption } from '../../../programs/sync/hook-options.js';
import { type Permissions, permissionOptions } from '../../../programs/sync/permissions.js';
import { type ReferenceOptions, referenceOptions, referencesOf } from '../../../programs/sync/secret-files.js';
import { Sync, type SyncEvent } from '../../../programs/sync/sync.js';
import { callCommand, callSettings, eventText } from '../../../terminal/call.js';
import { openConnection } from '../../../terminal/connect/connect.js';
import { consumerOfCommand, consumerOption } from '../../../terminal/consumer-option.js';
import { CommandError, CommandExit } from '../../../terminal/exit-codes.js';
import { type DocumentName, documentFolder, filePath } from '../../../terminal/parse.js';
import { unreachable } from '../../../terminal/session.js';
import type { Terminal } from '../../../terminal/terminal.js';

interface Options extends Permissions, ReferenceOptions {
  readonly check?: string;
  readonly checkTimeout: number;
  readonly reload?: string;
  readonly reloadTimeout: number;
  readonly once?: boolean;
}

export function syncCommand(terminal: Terminal): Command {
  const command = callCommand(
    'sync',
    'keep a directory in sync with documents, and check and reload a program on each change',
  )
    .argument('<prefix>', 'namespace or namespace/prefix', documentFolder)
    .argument('<directory>', 'directory that receives one file per document', filePath)
    .addOption(commandOption('--check <command>', 'shell command that validates new files; {} is their directory'))
    .addOption(timeoutOption('--check-timeout <duration>', 'time limit of the check command'))
    .addOption(commandOption('--reload <command>', 'shell command to run after the files have changed'))
    .addOption(timeoutOption('--reload-timeout <duration>', 'time limit of the reload command'))
    .option('--once', 'sync once and exit')
    .addOption(consumerOption());
  for (const option of [...referenceOptions(), ...permissionOptions()]) command.addOption(option);
  return command
    .addHelpText(
      'after',
      `
All files of a publication become visible at once. If the check or the reload fails, the last good files stay and
the change is reported as rejected, which rolls back a canary release. Secrets get mode 0600. Other files in the
directory are never changed or deleted. The default consumer name is HOST:DIRECTORY.

With --once, only --consumer selects canary releases. If the cluster does not respond within --timeout, the command
succeeds if the directory has files from an earlier sync with this cluster. See docs/guides/files.md.

Examples:
  quorate config sync prod live --once
  quorate config sync prod/nginx /etc/nginx --check 'nginx -t -c {}/nginx.conf' --reload 'nginx -s reload'`,
    )
    .action((prefix: DocumentName, directory: string, options: Options, self: Command) =>
      syncFiles(prefix, directory, options, self, terminal),
    );
}

async function syncFiles(from: DocumentName, to: string, options: Options, self: Command, terminal: Terminal) {
  const settings = callSettings(self, terminal);
  const { format, endpoints, timeoutMs } = settings;
  const given = consumerOfCommand(self, terminal);
  if (!options.once) terminal.treatOutputAsLog?.();
  const report = (event: SyncEvent, text: string) => {
    if (format) terminal.write(`${eventText(format, { event, text })}\n`);
    else if (event === 'synced') terminal.write(`${text}\n`);
    else terminal.writeError(text);
  };
  if (!options.once && (options.check || options.reload)) warnIfOrphansLeak((text) => report('trouble', text));
  const interrupted = aborted(terminal.interrupted());
  const scope = { namespace: from.namespace, prefix: from.key };
  const { mode, secretMode, owner } = options;
  const directory = await SyncDirectory.open(
    to,
    scope,
    (text) => report('trouble', text),
    { mode, secretMode, owner },
    [options.check, options.reload],
  );
  const consumer = given ?? (options.once ? undefined : defaultConsumer(directory.path));
  const connection = openConnection({ ...settings, consumer });
  const reload = hookOf('reload', options.reload, options.reloadTimeout, terminal.environment);
  const sync = new Sync(connection, {
    scope,
    directory,
    check: hookOf('check', options.check, options.checkTimeout, terminal.environment),
    reload: async (documents) => reload && runHook(reload, directory.path, documents),
    ...referencesOf(options, terminal.environment),
    connectMs: timeoutMs,
    report,
  });
  try {
    await sync.start();
    if (!options.once) {
      const error = await Promise.race([sync.failed, interrupted]);
      if (error) throw error;
      return;
    }
    const cutShort = interrupted.then(() => new CommandError('interrupted before the files were synced'));
    const error = await Promise.race([sync.firstResult, sync.failed, cutShort]);
    if (error instanceof QuorateError && error.reason === 'UNREACHABLE') {
      const missing = `${directory.path} has no files from an earlier sync with this cluster`;
      if (sync.documents) return;
      if (!connection.startup.lacksQuorum) throw unreachable(missing, endpoints);
      throw new QuorateError('UNREACHABLE', `the cluster has no quorum, and ${missing}: run "quorate status"`);
    } else if (error instanceof QuorateError && (isDenial(error.reason) || !sync.documents)) throw error;
    // The cause has been reported already.
    else if (error)
      throw new CommandError(
        `the sync into ${directory.path} failed`,
        error instanceof CommandError ? error.exitCode : CommandExit.FAILED,
      );
  } catch (error) {
    // The sync's own failure says nothing about the program that reads the files.
    await sync.close({ cause: 'unknown' });
    throw error;
  } finally {
    await sync.close({ cause: 'orderly' });
    await new QuorateClient(connection).close();
    await directory.unlock();
  }
}

/** The name survives a restart, and differs between the syncs of one host. */
function defaultConsumer(directory: string): ConsumerOptions {
  const host = hostname();
  return { name: `${host}:${directory.replace(/[^!-~]/g, '_').slice(-128)}`, labels: { host } };
}
