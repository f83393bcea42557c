import type { Command } from 'commander';
import { callCommand, callSettings } from '../../call.js';
import { withObserver } from '../../rolling/observer.js';
import { withClient } from '../../session.js';
import type { Terminal } from '../../terminal.js';

export function waitCommand(terminal: Terminal): Command {
  return callCommand('wait', 'wait until all members answer, follow one leader and have caught up')
    .addHelpText(
      'after',
      `
For scripts that restart machines themselves. After --timeout it says what is wrong, and the exit code is 5.

Example:
  quorate cluster wait --timeout 5m`,
    )
    .action((_options: object, command: Command) =>
      withClient(command, terminal, async ({ client, answer }) => {
        const settings = callSettings(command, terminal);
        const deadline = performance.now() + settings.timeoutMs;
        const { members } = await client.cluster.members();
        const { leader, views } = await withObserver(settings, members, (observer) => observer.healthy(deadline));
        const names = views.map(({ name }) => name).sort();
        answer({ leader: leader?.name, members: names }, () => `healthy: ${names.join(', ')}; ${leader?.name} leads`);
      }),
    );
}
