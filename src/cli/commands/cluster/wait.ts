import type { Command } from 'commander';
import type { KnownCluster } from '../../../client/connection/known-cluster.js';
import type { QuorateClient } from '../../../client/index.js';
import { type CallSettings, callCommand, callSettings } from '../../../terminal/call.js';
import { CommandError } from '../../../terminal/exit-codes.js';
import { withClient } from '../../../terminal/session.js';
import type { Terminal } from '../../../terminal/terminal.js';
import type { Health } from '../../rolling/health.js';
import { withObserver } from '../../rolling/observer.js';

/** How often the wait refreshes the member list, so that it stops waiting for a member that has been replaced. */
const roundMs = 3_000;

export function waitCommand(terminal: Terminal): Command {
  return callCommand(
    'wait',
    'wait until the cluster is healthy: all members respond, follow one leader and have caught up',
  )
    .addHelpText(
      'after',
      `
Use this in scripts that restart hosts. If --timeout expires, the command reports the problem and exits with
code 5.

Example:
  quorate cluster wait --timeout 5m`,
    )
    .action((_options: object, command: Command) =>
      withClient(command, terminal, async ({ client, connection, printResult }) => {
        const { leader, views } = await healthy(client, connection.endpoints.cluster, callSettings(command, terminal));
        const names = views.map(({ name }) => name).sort();
        printResult(
          { leader: leader?.name, members: names },
          () => `healthy: ${names.join(', ')}; ${leader?.name} leads`,
        );
      }),
    );
}

async function healthy(client: QuorateClient, cluster: KnownCluster, settings: CallSettings): Promise<Health> {
  const deadline = performance.now() + settings.timeoutMs;
  for (;;) {
    const { members } = await client.cluster.members({ timeoutMs: Math.max(roundMs, deadline - performance.now()) });
    const roundEnd = Math.min(deadline, performance.now() + roundMs);
    try {
      return await withObserver(settings, cluster, members, (observer) => observer.healthy(roundEnd));
    } catch (error) {
      if (!(error instanceof CommandError) || performance.now() >= deadline) throw error;
    }
  }
}
