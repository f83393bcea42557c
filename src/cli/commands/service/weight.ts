import type { Command } from 'commander';
import { callCommand } from '../../../terminal/call.js';
import { CommandError, CommandExit } from '../../../terminal/exit-codes.js';
import { type InstanceName, instanceName } from '../../../terminal/parse.js';
import { withClient } from '../../../terminal/session.js';
import type { Terminal } from '../../../terminal/terminal.js';
import { weight as parseWeight } from '../../instance-options.js';

interface Options {
  readonly reset?: boolean;
  readonly comment?: string;
}

export function weightCommand(terminal: Terminal): Command {
  return callCommand('weight', 'override the load-balancing weight of an instance')
    .argument('<instance>', 'instance (namespace/service/id)', instanceName)
    .argument('[weight]', 'new weight, 1 to 10000', parseWeight)
    .option('--reset', 'remove the override, so that the weight that the instance registered with applies')
    .option('--comment <text>', 'reason for the change, shown by "quorate changes"')
    .addHelpText(
      'after',
      `
The override stays in effect until you reset it, even if the instance re-registers.

Examples:
  quorate service weight prod/compute/i1 10
  quorate service weight prod/compute/i1 --reset`,
    )
    .action(
      (name: InstanceName, weight: number | undefined, { reset = false, comment: reason }: Options, self: Command) => {
        if (reset === (weight !== undefined))
          throw new CommandError('specify either a weight or --reset', CommandExit.USAGE);
        return withClient(self, terminal, async ({ client, currentUser, printResult }) => {
          const { revision } = await client.registry.setWeight(name, weight ?? null, {
            operator: await currentUser(),
            reason,
          });
          const result = reset ? 'no weight override' : `weight ${weight}`;
          printResult({ ...name, weight, revision }, () => `${name.namespace}/${name.service}/${name.id}: ${result}`);
        });
      },
    );
}
