import type { Command } from 'commander';
import { shellWord } from '../../base/text/shell-word.js';
import { defaultSettingsFile, formatOf, localCommand, printResult, settingsFileOf } from '../../terminal/call.js';
import { CommandError, CommandExit } from '../../terminal/exit-codes.js';
import { counted } from '../../terminal/output/table.js';
import { port, positive } from '../../terminal/parse.js';
import type { Terminal } from '../../terminal/terminal.js';
import {
  defaultSettings,
  type InitialSettings,
  peerPortOffset,
  separateDataFor,
  settingsText,
  writeSettings,
} from '../initial-settings.js';
import { nodeName } from './certs/folder.js';

export function initCommand(terminal: Terminal): Command {
  return localCommand('init', 'generate a commented cluster.yml for a cluster on this host')
    .option('--cluster <name>', 'name of the cluster', nodeName, defaultSettings.cluster)
    .option('--members <n>', 'number of members, 1 to 7', positive, defaultSettings.members)
    .option('--port <port>', `first client port; peer ports are ${peerPortOffset} higher`, port, defaultSettings.port)
    .addHelpText(
      'after',
      `
An existing file is never overwritten. For a cluster on several hosts, see "quorate help invite". All settings are
listed in docs/reference/settings.md.

Examples:
  quorate init
  quorate init --cluster staging --members 1 --port 8101 --settings staging.yml`,
    )
    .action(async (options: InitialSettings, self: Command) => {
      const { cluster, members } = options;
      if (members > 7) throw new CommandError('a cluster can have at most 7 members', CommandExit.USAGE);
      if (options.port + peerPortOffset + members > 65_536)
        throw new CommandError('--port is too high: the peer ports would exceed 65535', CommandExit.USAGE);
      const file = settingsFileOf(self);
      const data = await separateDataFor(file, options);
      writeSettings(file, settingsText(options, data));
      const where = data === undefined ? '' : `, with its data in ${data}, because another cluster here uses data`;
      const named = file === defaultSettingsFile ? '' : ` --settings ${shellWord(file)}`;
      printResult(
        terminal,
        formatOf(self),
        { file, cluster, members },
        () => `${file}: cluster ${cluster} with ${counted(members, 'member')}${where}\nnext: quorate up${named}`,
      );
    });
}
