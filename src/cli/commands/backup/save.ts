import type { Command } from 'commander';
import { packageVersion } from '../../../base/package.js';
import { callCommand } from '../../../terminal/call.js';
import { counted, size } from '../../../terminal/output/table.js';
import { filePath } from '../../../terminal/parse.js';
import { withClient } from '../../../terminal/session.js';
import type { Terminal } from '../../../terminal/terminal.js';
import { summaryJson, warnOfSurplus } from './summary.js';

export function saveCommand(terminal: Terminal): Command {
  return callCommand('save', 'back up the cluster: save a consistent snapshot of all data to a file')
    .argument('<file>', 'file to write; an existing file is replaced only once the new one is complete', filePath)
    .addHelpText(
      'after',
      `
One member streams the snapshot while the cluster keeps serving requests. The file is verified against the
member's hash and read back from disk before it gets its final name. It contains all keys with their history,
documents, instances and leases.

Examples:
  quorate backup save backup.snapshot
  quorate backup save "backup-$(date +%F).snapshot" --endpoints 127.0.0.1:7102`,
    )
    .action((file: string, _options: object, command: Command) =>
      withClient(command, terminal, async ({ client, printResult }) => {
        const { writeSnapshot } = await import('../../../member/backup/write.js');
        const signal = terminal.interrupted();
        const { clusterId } = await client.cluster.status();
        const chunks = client.cluster.snapshot({ signal });
        const metadata = { clusterId, savedAt: new Date().toISOString(), version: packageVersion() };
        const summary = await writeSnapshot(file, chunks, metadata);
        warnOfSurplus(terminal, summary.surplus);
        printResult(summaryJson(file, summary), () => {
          const { state, keys, leases, bytes } = summary;
          return `${file}: revision ${state.revision}, ${counted(keys, 'key')}, ${counted(leases, 'lease')}, ${size(bytes)}, verified`;
        });
      }),
    );
}
