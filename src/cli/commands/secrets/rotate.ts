import type { Command } from 'commander';
import { callCommand } from '../../call.js';
import { withClient } from '../../session.js';
import type { Terminal } from '../../terminal.js';

export function rotateCommand(terminal: Terminal): Command {
  return callCommand('rotate', 'give a namespace a new data key for the secrets that are published from now on')
    .argument('<namespace>', 'one that has secrets')
    .addHelpText(
      'after',
      `
For when a master key has leaked or is lost, after "quorate secrets use". Versions that there are keep their data key.

Example:
  quorate secrets rotate prod`,
    )
    .action((namespace: string, _options: object, command: Command) =>
      withClient(command, terminal, async ({ client, answer }) => {
        const number = await client.secrets.rotate(namespace);
        answer({ namespace, number }, () => `${namespace}: data key ${number} seals what is published from now on`);
      }),
    );
}
