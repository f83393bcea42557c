import type { Command } from 'commander';
import { clusterNameIn } from '../../../member/settings/cluster-name.js';
import { formatOf, localCommand, printResult, settingsFileOf } from '../../../terminal/call.js';
import { CommandError, CommandExit } from '../../../terminal/exit-codes.js';
import type { Terminal } from '../../../terminal/terminal.js';
import { type FolderOptions, nodeName, openFolder, withFolder } from './folder.js';
import { rootFilesText } from './password.js';

export function authorityCommand(terminal: Terminal): Command {
  return withFolder(
    localCommand('ca', "create the cluster's certificate authority (CA), which signs all other certificates"),
  )
    .option('--cluster <name>', 'name of the cluster (default: the name in the settings file, or quorate)', nodeName)
    .addHelpText(
      'after',
      `
Keep the directory readable only by operators: anyone with ca.key can issue member certificates. Running members
do not need that key. The command also creates root's password, as "quorate certs password" does.

Examples:
  quorate certs ca
  quorate certs ca --cluster shop --dir /secure/shop`,
    )
    .action(async (options: FolderOptions & { cluster?: string }, command: Command) => {
      const folder = await openFolder(options);
      if (folder.exists)
        throw new CommandError(
          `a CA already exists in ${options.dir}: replace it with "quorate certs rotate-ca", or choose another directory with --dir`,
          CommandExit.PRECONDITION,
        );
      const cluster = options.cluster ?? clusterNameIn(settingsFileOf(command)) ?? 'quorate';
      await folder.createAuthority(cluster);
      const [key, cert] = [folder.file('ca.key'), folder.file('ca.crt')];
      printResult(terminal, formatOf(command), { cluster, cert, key, ...folder.rootFiles }, () =>
        [
          `${cert}  CA certificate of ${cluster}; clients use it to verify members`,
          `${key}  CA private key; keep it secret`,
          ...rootFilesText(folder),
          'next: run "quorate invite NAME ADDRESS" for each host, or "quorate certs member NAME ADDRESS" for each member in a cluster.yml',
        ].join('\n'),
      );
    });
}
