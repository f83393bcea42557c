import { type Command, InvalidArgumentError } from 'commander';
import { type Address, isNetwork } from '../../../base/settings/address.js';
import type { LogOptions } from '../../../member/log.js';
import { callCommand, callSettings } from '../../../terminal/call.js';
import type { Terminal } from '../../../terminal/terminal.js';
import { logLevelOption } from '../../log-level-option.js';
import { listenOption } from '../../sync-options.js';
import { apiServerOf, type SyncFlags, withSyncFlags } from './options.js';

interface Options extends SyncFlags {
  readonly secrets?: boolean;
  readonly importNetwork?: readonly string[];
  readonly listen?: Address;
  readonly logLevel: LogOptions['level'];
}

export function syncCommand(terminal: Terminal): Command {
  return withSyncFlags(
    callCommand('sync', 'export Services to the registry, and import services and documents into Kubernetes'),
  )
    .option('--secrets', 'also fill labeled Secrets')
    .option('--import-network <cidr>', 'import only instances in this network; repeatable', network)
    .addOption(listenOption())
    .addOption(logLevelOption())
    .addHelpText(
      'after',
      `
Objects opt in with a label. The pods of a Service with quorate/export=true become instances. A Service without a
selector and with quorate/import=true gets its endpoints from the registry. A ConfigMap or Secret with that label
and the annotation quorate/prefix is filled with documents. Problems appear as Events on the object.

Run two replicas; one is active. Stopping the sync changes nothing for 10 minutes, after which the exported
instances expire. To remove a sync for good, run "quorate kubernetes cleanup". See docs/guides/kubernetes.md.

Examples:
  quorate kubernetes sync --name eu1 --namespace prod
  quorate kubernetes sync --name dev --namespace default=dev --api-server http://127.0.0.1:8001`,
    )
    .action(async (options: Options, command: Command) => {
      const { name, namespace: namespaces, secrets: fillsSecrets, importNetwork: importNetworks, listen } = options;
      const cluster = callSettings(command, terminal);
      const apiServer = apiServerOf(options, terminal);
      terminal.treatOutputAsLog?.();
      // Loaded lazily to keep other commands fast.
      const { runSync } = await import('../../../programs/kubernetes/sync.js');
      const { createLog } = await import('../../../member/log.js');
      const log = createLog({ level: options.logLevel, format: 'auto', role: 'sync', name });
      const settings = { name, namespaces, cluster, apiServer, fillsSecrets, importNetworks, listen };
      await runSync(settings, log, terminal.interrupted()).finally(() => log.close());
    });
}

function network(text: string, previous: readonly string[] = []): string[] {
  if (!isNetwork(text)) throw new InvalidArgumentError('Expected a network, such as 10.0.0.0/8.');
  return [...previous, text];
}
