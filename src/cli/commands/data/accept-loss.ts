import type { Command } from 'commander';
import { answer, formatOf, localCommand } from '../../call.js';
import type { Terminal } from '../../terminal.js';

export function acceptLossCommand(terminal: Terminal): Command {
  return localCommand('accept-loss', 'go on with what is left of lost data, when no majority of members has everything')
    .argument('<directory>', 'that a member refuses, such as data/n1')
    .addHelpText(
      'after',
      `
Writes that were acknowledged may be gone for good afterwards. Where a majority has lost nothing it is not needed: a member is made
whole by the others. Otherwise stop all members, run it for each one that refuses to start, then start all of them within
half a minute: so the one with the most of the log leads, and the others take over what it has.

Example:
  quorate data accept-loss data/n1`,
    )
    .action(async (directory: string, _options: object, command: Command) => {
      const { acceptLoss } = await import('../../../storage/lost-data.js');
      const loss = await acceptLoss(directory);
      answer(terminal, formatOf(command), { directory, accepted: loss !== undefined, loss: loss?.what ?? null }, () =>
        loss
          ? `${directory}: ${loss.what}; its member goes on without that`
          : `${directory} lacks nothing that its member knows of: nothing was changed`,
      );
    });
}
