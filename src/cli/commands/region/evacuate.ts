import type { Command } from 'commander';
import { need } from '../../../core/model/grant.js';
import { matchesText } from '../../../core/model/service-pattern.js';
import { type EvacuatedService, evacuate, servedLocally } from '../../../programs/region/evacuate.js';
import { permissionsOf } from '../../../terminal/auth/permissions.js';
import { callCommand } from '../../../terminal/call.js';
import { CommandError } from '../../../terminal/exit-codes.js';
import { drainedText, pendingText, unconfirmedText } from '../../../terminal/output/drained.js';
import { table } from '../../../terminal/output/table.js';
import { withClient } from '../../../terminal/session.js';
import type { Terminal } from '../../../terminal/terminal.js';
import { type EvacuationFlags, excludeOption, withEvacuationFlags } from './options.js';

export function evacuateCommand(terminal: Terminal): Command {
  return withEvacuationFlags(callCommand('evacuate', "move this region's traffic to the other region"))
    .addOption(excludeOption())
    .addHelpText(
      'after',
      `
The running sync checks that the other region can serve each of its services, and lists the instances there. If it
cannot, nothing changes and the exit code is 4. Otherwise all local instances become DRAINING, including those that
register later, and the command waits for their consumers. Run it again to wait again. It also names the
services that are still served here, because no sync selects them or they are excluded.

The evacuation is stored until "quorate region return". It needs "service manage", and works during a freeze.

Examples:
  quorate region evacuate --comment 'network maintenance'
  quorate region evacuate --name eu --services 'prod/pay*' --exclude prod/pay-batch`,
    )
    .action(({ comment: reason, ...options }: EvacuationFlags, command: Command) =>
      withClient(command, terminal, async (session) => {
        const operatorName = await session.currentUser();
        const result = await evacuate(session, { ...options, reason, operatorName }, terminal.interrupted());
        const { region, patterns, services } = result;
        const notEvacuated = await servedLocally(session);
        const seesAll = permissionsOf(await session.client.auth.whoAmI()).allows(need.services('read'));
        const rows = services.map(({ service, local, remote, drained }) => [
          service,
          region,
          local,
          remote,
          drained ? drainedText(drained) : '',
        ]);
        session.printResult({ ...result, notEvacuated }, () =>
          [
            table(['SERVICE', 'EVACUATED TO', 'LOCAL', 'REMOTE', 'DRAIN'], rows),
            ...(notEvacuated.length > 0 ? [`Not evacuated, and still served here: ${notEvacuated.join(', ')}`] : []),
            ...(seesAll ? [] : ['Services that you may not read may still be served here.']),
          ].join('\n\n'),
        );
        for (const pattern of patterns)
          if (!services.some(({ service }) => matchesText(pattern, service)))
            terminal.writeError(`warning: ${pattern} matches no service yet`);
        for (const warning of services.map(warningOf)) if (warning) terminal.writeError(`warning: ${warning}`);
        const left = services.flatMap((each) => problemOf(each) ?? []);
        if (left.length > 0)
          throw new CommandError(
            `the evacuation is stored, but local instances may still get requests: ${left.join('; ')}. Run the command again to keep waiting`,
          );
      }),
    );
}

function warningOf({ service: path, drained }: EvacuatedService): string | undefined {
  const [namespace = '', service = ''] = path.split('/');
  return drained && unconfirmedText(drained, { namespace, service, id: '' });
}

function problemOf({ service, remaining, drained }: EvacuatedService): string | undefined {
  const problem = remaining > 0 ? 'no remote instance is healthy' : drained && pendingText(drained);
  return problem ? `${service}: ${problem}` : undefined;
}
