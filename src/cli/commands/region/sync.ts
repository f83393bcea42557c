import type { Command } from 'commander';
import type { Address } from '../../../base/settings/address.js';
import type { LogOptions } from '../../../member/log.js';
import { callCommand, callSettings, contextSettings } from '../../../terminal/call.js';
import { contextName } from '../../../terminal/parse.js';
import type { Terminal } from '../../../terminal/terminal.js';
import { logLevelOption } from '../../log-level-option.js';
import { listenOption } from '../../sync-options.js';
import { type SyncFlags, withSyncFlags } from './options.js';

interface Options extends SyncFlags {
  readonly sourceContext: string;
  readonly always?: boolean;
  readonly listen?: Address;
  readonly logLevel: LogOptions['level'];
}

export function syncCommand(terminal: Terminal): Command {
  return withSyncFlags(callCommand('sync', "list another region's instances while too few local ones are healthy"))
    .requiredOption('--source-context <name>', "the other region's cluster and credentials", contextName)
    .option('--always', 'list them regardless, for active-active use')
    .addOption(listenOption())
    .addOption(logLevelOption())
    .addHelpText(
      'after',
      `
The global options select the local cluster. Remote instances are registered there as NAME.ID, and are drained once
the service has had enough healthy local instances for 30 seconds. The sync needs "service read" for the services at
the source, and "service register" for them and for quorate-sync/NAME in the local cluster.

Run two replicas; one is active. A minute after the last replica has stopped or lost the source, remote instances
expire, or become SUSPECT if the service has nothing better. See docs/reference/region-sync.md.

Examples:
  quorate region sync --name eu --source-context eu --services 'prod/pay*'`,
    )
    .action(async (options: Options, command: Command) => {
      const { name, services: patterns, exclude: excluded, always, listen } = options;
      const cluster = callSettings(command, terminal);
      const source = await contextSettings(options.sourceContext, command, terminal);
      terminal.treatOutputAsLog?.();
      // Loaded lazily to keep other commands fast.
      const { runSync } = await import('../../../programs/region/sync.js');
      const { createLog } = await import('../../../member/log.js');
      const log = createLog({ level: options.logLevel, format: 'auto', role: 'sync', name });
      const settings = { name, patterns, excluded, cluster, source, always, listen };
      await runSync(settings, log, terminal.interrupted()).finally(() => log.close());
    });
}
