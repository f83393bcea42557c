import type { Command } from 'commander';
import { QuorateError } from '../../../base/errors.js';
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
    .option('--stale', 'without a quorum, save what the member has; uses only the named endpoints')
    .addHelpText(
      'after',
      `
One member streams the snapshot while the cluster keeps serving requests. The file is verified against the
member's hash and read back from disk before it gets its final name. It contains all keys with their history,
documents, instances and leases.

The backup has every write that was acknowledged before the command started. A member that cannot confirm this
with a quorum is skipped, and the exit code is 5 if none can. With --stale, acknowledged writes may be missing.

Examples:
  quorate backup save backup.snapshot
  quorate backup save "backup-$(date +%F).snapshot" --endpoints 127.0.0.1:7102
  quorate backup save survivor.snapshot --stale --endpoints 127.0.0.1:7101`,
    )
    .action((file: string, { stale }: { stale?: boolean }, command: Command) =>
      withClient(command, terminal, async ({ client, printResult }) => {
        const { writeSnapshot } = await import('../../../member/backup/write.js');
        const signal = terminal.interrupted();
        const { clusterId } = await client.cluster.status();
        const chunks = client.cluster.snapshot({ signal, stale });
        const metadata = { clusterId, savedAt: new Date().toISOString(), version: packageVersion() };
        const summary = await writeSnapshot(file, chunks, metadata).catch((error: unknown) => {
          if (stale || !(error instanceof QuorateError) || error.reason !== 'NO_QUORUM') throw error;
          throw new QuorateError(
            'NO_QUORUM',
            `${error.message}, so nothing was saved. To save what one member has, which may lack acknowledged writes, add --stale --endpoints ADDRESS`,
          );
        });
        warnOfSurplus(terminal, summary.surplus);
        printResult(summaryJson(file, summary), () => {
          const { state, keys, leases, bytes } = summary;
          return `${file}: revision ${state.revision}, ${counted(keys, 'key')}, ${counted(leases, 'lease')}, ${size(bytes)}, verified`;
        });
      }),
    );
}
