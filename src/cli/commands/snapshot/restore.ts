import type { Command } from 'commander';
import { heapOfEach, mostDataOf } from '../../../base/memory.js';
import { joinSettings } from '../../../member/settings/join.js';
import { invitationIn } from '../../../member/settings/join-file.js';
import { loadSettings, type Settings } from '../../../member/settings/settings.js';
import { answer, formatOf, offlineCommand, settingsFileOf } from '../../call.js';
import { CommandError, CommandExit } from '../../exit-codes.js';
import { filePath } from '../../parse.js';
import type { Terminal } from '../../terminal.js';

interface RestoreCommandOptions {
  readonly joinFile?: string;
  readonly name?: string;
  readonly data?: string;
}

export function restoreCommand(terminal: Terminal): Command {
  return offlineCommand('restore', 'make the data directories of a new cluster from a snapshot')
    .argument('<file>', 'the snapshot', filePath)
    .option('--join-file <file>', 'instead of settings: the file of "quorate invite" that founds it', filePath)
    .option('--name <name>', 'make only the directory of this member (default: of all)')
    .option('--data <directory>', 'where the directories are made (default: as the settings say)', filePath)
    .addHelpText(
      'after',
      `
The new cluster needs a name of its own ("cluster:" in its settings), so that no member or client takes it for the old one; its
members are those of its settings. Keys, history, revisions and documents go on where they were; leases have the time left that they
had. Directories that are there must be empty. Make the directories of all members from the same file, on one machine or with --name
on each, before the first one starts. With --join-file only the first member is restored, and the others join it.

Examples:
  quorate snapshot restore backup.snapshot --settings new.yml
  quorate snapshot restore backup.snapshot --settings new.yml --name n1
  quorate up --settings new.yml`,
    )
    .action(async (file: string, { joinFile, name, data }: RestoreCommandOptions, command: Command) => {
      const { restoreSnapshot } = await import('../../../member/backup/restore.js');
      const loaded = joinFile === undefined ? loadSettings(settingsFileOf(command)) : foundedBy(joinFile);
      const { summary, directories } = await restoreSnapshot({
        file,
        settings: loaded,
        name,
        data,
        ...(data === undefined && {
          mostBytes: mostDataOf(heapOfEach(name === undefined ? loaded.members.length : 1)),
        }),
      });
      const { revision } = summary.state;
      const document = { cluster: loaded.clusterName, clusterId: loaded.clusterId, revision, directories };
      answer(terminal, formatOf(command), document, () =>
        [
          ...directories.map((made) => `${made.name}: ${made.directory}`),
          `cluster "${loaded.clusterName}" begins at revision ${revision} with ${summary.keys} keys`,
        ].join('\n'),
      );
    });
}

function foundedBy(joinFile: string): Settings {
  const { name, client, peer, members } = invitationIn(joinFile);
  if (members.length > 0)
    throw new CommandError(
      `${joinFile} joins a cluster, and gets its data from there: restore with the file of the member that was invited first`,
      CommandExit.USAGE,
    );
  const newcomer = { name, client, peer, joinFile, data: undefined, insecure: false, settingsPath: undefined };
  return { ...joinSettings(newcomer), file: joinFile };
}
