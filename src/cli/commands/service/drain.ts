import { Argument, type Command, Option } from 'commander';
import { formatDuration } from '../../../base/text/duration.js';
import { callCommand } from '../../../terminal/call.js';
import { CommandError } from '../../../terminal/exit-codes.js';
import { drainedText, pendingText, unconfirmedText } from '../../../terminal/output/drained.js';
import { duration, type InstanceName, instanceName } from '../../../terminal/parse.js';
import { withClient } from '../../../terminal/session.js';
import type { Terminal } from '../../../terminal/terminal.js';
import { asOperator } from './as-operator.js';
import { warningIfLast } from './last-usable.js';

interface Options {
  readonly wait?: number;
  readonly comment?: string;
  readonly force?: boolean;
}

export function drainCommand(terminal: Terminal): Command {
  return callCommand('drain', 'drain an instance: wait until consumers stop sending it new requests')
    .addArgument(new Argument('<instance>', 'instance name (namespace/service/id)').argParser(instanceName))
    .addOption(
      new Option(
        '--wait <duration>',
        'the longest wait for the consumers (default: 30s, or as long as their caches last)',
      ).argParser(duration),
    )
    .option('--comment <text>', 'reason to show with the status')
    .option('--force', "go below the service's minimum of usable instances")
    .addHelpText(
      'after',
      `
The instance stays DRAINING, even if it re-registers, until you run "quorate service status INSTANCE UP". Exit code 0
means that every consumer has acknowledged the drain, and that the service's minimum drain time and the known
TTLs and poll intervals have passed. Without a minimum drain time, a warning names the consumers that may cache
for longer. Exit code 1 means that the wait ended first, and 4 that the drain would leave fewer usable instances
than the service's --min-usable.

Example:
  quorate service drain prod/compute/i1 --comment "new kernel" && ssh i1 reboot`,
    )
    .action((name: InstanceName, { wait, comment: reason, force }: Options, command: Command) =>
      withClient(command, terminal, async (session) => {
        const { client, currentUser, printResult } = session;
        const full = `${name.namespace}/${name.service}/${name.id}`;
        const operator = await currentUser();
        const drained = await warningIfLast(session, name, () =>
          asOperator(operator, terminal, (as) =>
            client.registry.drain(name, {
              waitMs: wait,
              force,
              ...as,
              ...(reason === undefined ? {} : { reason }),
            }),
          ),
        );
        printResult({ ...name, ...drained }, () => `${full}: DRAINING; ${drainedText(drained)}`);
        const warning = unconfirmedText(drained, name);
        if (warning !== '') terminal.writeError(`warning: ${warning}`);
        const left = pendingText(drained);
        if (left !== '')
          throw new CommandError(
            `${full}: not all consumers acknowledged the drain${wait ? ` within ${formatDuration(wait)}` : ''}: ${left}`,
          );
      }),
    );
}
