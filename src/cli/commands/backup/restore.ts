import type { Command } from 'commander';
import { parseAddress } from '../../../base/settings/address.js';
import { heapLimitFor, heapPerMember, maxStartupDataOf } from '../../../base/system/memory.js';
import { joinSettings } from '../../../member/settings/join.js';
import { loadJoinFile } from '../../../member/settings/join-file.js';
import { loadSettings, type Settings } from '../../../member/settings/settings.js';
import { formatOf, offlineCommand, printResult, settingsFileOf } from '../../../terminal/call.js';
import { CommandError, CommandExit } from '../../../terminal/exit-codes.js';
import { counted } from '../../../terminal/output/table.js';
import { filePath, positive } from '../../../terminal/parse.js';
import type { Terminal } from '../../../terminal/terminal.js';
import { outboundLines } from './outbound-text.js';
import { redoLines } from './redo-text.js';
import { revivedLines } from './revived-text.js';
import { warnOfSurplus } from './summary.js';

interface RestoreCommandOptions {
  readonly joinFile?: string;
  readonly name?: string;
  readonly data?: string;
  readonly drill?: boolean;
  readonly attempt?: number;
}

const separateHostsWarning =
  'warning: these directories form a cluster only with each other. Copy each to its host, or move them aside and restore with --name on every host';

function spansHosts({ members }: Settings): boolean {
  return new Set(members.map(({ peerAddress }) => parseAddress(peerAddress)?.host)).size > 1;
}

export function restoreCommand(terminal: Terminal): Command {
  return offlineCommand(
    'restore',
    'restore a backup: create the data directories of a new cluster from a snapshot file',
  )
    .argument('<file>', 'snapshot file to restore', filePath)
    .option(
      '--join-file <file>',
      'use a join file from "quorate invite --bootstrap" instead of a settings file',
      filePath,
    )
    .option('--name <name>', "restore only this member's data directory (default: all members)")
    .option('--data <directory>', 'parent of the data directories (default: from the settings file)', filePath)
    .option('--drill', 'create a copy for testing, which connects to nothing outside the cluster')
    .option('--attempt <number>', 'with --name: 2, 3 and so on if a cluster has already run from this file', positive)
    .addHelpText(
      'after',
      `
Stop the old members first. The cluster can keep its name, CA and join files, so that running clients reconnect.
A member with an old data directory cannot join it. Only a --drill copy needs another name ("cluster:" in its settings).
The members are those in the settings. Keys and documents with their versions are preserved, and
leases keep their remaining time. At its start, the cluster skips ahead to revisions and versions that were never
used, and compacts older revisions, so that running clients resync. Existing directories must be empty.
Open releases are paused, and scheduled changes are held. The output lists them, and the locks in the backup.
Restore all members from the same file and with the same flags before starting any of them, either on one
host or with --name on each host. With --join-file, only the first member is restored, and the others join it.
The restored cluster delivers webhooks, runs health checks, queries Prometheus and replicates to Eureka peers. The
output lists them. A copy restored with --drill never does any of that.

Examples:
  quorate backup restore backup.snapshot --settings new.yml
  quorate backup restore backup.snapshot --settings new.yml --name n1
  quorate backup restore backup.snapshot --settings new.yml --drill
  quorate up --settings new.yml`,
    )
    .action(
      async (
        file: string,
        { joinFile, name, data, drill = false, attempt }: RestoreCommandOptions,
        command: Command,
      ) => {
        const { restoreSnapshot } = await import('../../../member/backup/restore.js');
        const loaded = joinFile === undefined ? loadSettings(settingsFileOf(command)) : settingsFromJoinFile(joinFile);
        const { summary, outbound, revived, directories } = await restoreSnapshot({
          file,
          settings: loaded,
          name,
          data,
          isDrill: drill,
          attempt,
          ...(data === undefined && {
            maxBytes: maxStartupDataOf(heapLimitFor(heapPerMember(name === undefined ? loaded.members.length : 1))),
          }),
        });
        warnOfSurplus(terminal, summary.surplus);
        if (directories.length > 1 && data === undefined && spansHosts(loaded))
          terminal.writeError(separateHostsWarning);
        const { revision } = summary.state;
        const document = {
          cluster: loaded.clusterName,
          clusterId: loaded.clusterId,
          revision,
          directories,
          drill,
          outbound,
          ...revived,
        };
        printResult(terminal, formatOf(command), document, () =>
          [
            ...directories.map((made) => `${made.name}: ${made.directory}`),
            `cluster "${loaded.clusterName}" starts at revision ${revision} with ${counted(summary.keys, 'key')}, and then skips ahead to unused revisions`,
            ...revivedLines(revived),
            ...outboundLines(outbound, drill),
            ...(drill ? [] : redoLines(summary.metadata?.savedAt)),
          ].join('\n'),
        );
      },
    );
}

function settingsFromJoinFile(joinFile: string): Settings {
  const { name, client, peer, members } = loadJoinFile(joinFile);
  if (members.length > 0)
    throw new CommandError(
      `${joinFile} joins an existing cluster and gets its data from there: restore with a join file from "quorate invite NAME ADDRESS --bootstrap"`,
      CommandExit.USAGE,
    );
  const newcomer = { name, client, peer, joinFile, data: undefined, insecure: false, settingsPath: undefined };
  return { ...joinSettings(newcomer), file: joinFile };
}
