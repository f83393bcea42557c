/** Every command that has `--comment` also accepts `--reason`, which help does not show. */
import type { Command } from 'commander';

export function addReasonFlag(command: Command): void {
  const comment = command.options.find(({ long }) => long === '--comment');
  if (!comment) return;
  // The flag inherits the key, parser and conflicts of --comment.
  const flags = comment.flags.replace('--comment', '--reason');
  const own = { flags, long: '--reason', attributeName: () => 'comment', hidden: true };
  command.addOption(Object.assign(Object.create(comment), own));
  // Commander would keep the last value, and silently drop the other text.
  const given = new Map<string, string>();
  for (const name of ['comment', 'reason'])
    command.on(`option:${name}`, (text: string) => {
      given.set(name, text);
      if (new Set(given.values()).size > 1)
        command.error('error: --reason is another name for --comment: specify only one of them');
    });
}
