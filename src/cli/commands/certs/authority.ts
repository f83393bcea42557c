import type { Command } from 'commander';
import { clusterNameIn } from '../../../member/settings/cluster-name.js';
import { answer, formatOf, localCommand, settingsFileOf } from '../../call.js';
import { CommandError, CommandExit } from '../../exit-codes.js';
import type { Terminal } from '../../terminal.js';
import { type FolderOptions, nodeName, openFolder, withFolder } from './folder.js';

export function authorityCommand(terminal: Terminal): Command {
  return withFolder(localCommand('ca', 'make the CA of a cluster, which signs all other certificates'))
    .option('--cluster <name>', 'name of the cluster (default: that of the settings, or else quorate)', nodeName)
    .addHelpText(
      'after',
      `
Keep the folder where only operators can read it: whoever has ca.key can make members. No running member needs it.

Examples:
  quorate certs ca
  quorate certs ca --cluster shop --dir /secure/shop`,
    )
    .action(async (options: FolderOptions & { cluster?: string }, command: Command) => {
      const folder = await openFolder(options);
      if (folder.exists)
        throw new CommandError(
          `there is a CA in ${options.dir} already: replace it with "quorate certs rotate-ca", or name another folder with --dir`,
          CommandExit.PRECONDITION,
        );
      const cluster = options.cluster ?? clusterNameIn(settingsFileOf(command)) ?? 'quorate';
      await folder.found(cluster);
      const [key, cert] = [folder.file('ca.key'), folder.file('ca.crt')];
      answer(terminal, formatOf(command), { cluster, cert, key }, () =>
        [
          `${cert}  the certificate of the CA of ${cluster}: programs trust members by it`,
          `${key}  signs certificates; keep it secret`,
          'next: "quorate invite NAME ADDRESS" for each machine, or "quorate certs member NAME ADDRESS" for members of a cluster.yml',
        ].join('\n'),
      );
    });
}
