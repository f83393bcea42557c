import type { Command } from 'commander';
import { endEvacuation } from '../../../programs/region/evacuate.js';
import { callCommand } from '../../../terminal/call.js';
import { table } from '../../../terminal/output/table.js';
import { withClient } from '../../../terminal/session.js';
import type { Terminal } from '../../../terminal/terminal.js';
import { type EvacuationFlags, withEvacuationFlags } from './options.js';

export function returnCommand(terminal: Terminal): Command {
  return withEvacuationFlags(callCommand('return', 'end an evacuation'))
    .addHelpText(
      'after',
      `
Healthy local instances get traffic again at once, even if no sync is running. The sync drains the remote instances
once enough local ones have been healthy for 30 seconds. "quorate region status" lists a service until then.

Examples:
  quorate region return`,
    )
    .action(({ comment: reason, ...options }: EvacuationFlags, command: Command) =>
      withClient(command, terminal, async (session) => {
        const result = await endEvacuation(session, { ...options, reason, operatorName: await session.currentUser() });
        const { patterns, services } = result;
        const rows = services.map(({ service, healthyLocal, remote }) => [service, healthyLocal, remote]);
        session.printResult(result, () =>
          patterns.length === 0
            ? 'no service that you may read is evacuated'
            : `ended the evacuation of ${patterns.join(', ')}\n\n${table(['SERVICE', 'HEALTHY LOCAL', 'REMOTE'], rows)}`,
        );
        for (const { service, healthyLocal } of services)
          if (healthyLocal === 0) terminal.writeError(`warning: ${service} has no healthy local instance yet`);
      }),
    );
}
