/** `config next`, `finish`, `back` and `hold`. */
import { Argument, type Command } from 'commander';
import type { ReleaseMove } from '../../../../client/index.js';
import { callCommand } from '../../../call.js';
import { CommandError, CommandExit } from '../../../exit-codes.js';
import { type DocumentName, documentName, positive } from '../../../parse.js';
import { releaseLine } from '../../../release-text.js';
import { withClient } from '../../../session.js';
import type { Terminal } from '../../../terminal.js';
import { addAuthorOptions, type ChangeOptions, changeOptions } from '../change-options.js';

const descriptions: Readonly<Record<ReleaseMove, string>> = {
  NEXT: 'take the next step of a release; after the last one it is for all',
  FINISH: 'give a release to all now',
  BACK: 'take a release back: who had it gets what the others have',
  HOLD: 'stop a release and its guard; who has it keeps it',
};

export function moveCommand(move: ReleaseMove): (terminal: Terminal) => Command {
  const word = move.toLowerCase();
  return (terminal) =>
    addAuthorOptions(callCommand(word, descriptions[move]))
      .addArgument(new Argument('<document>', 'namespace/key of one of its documents').argParser(documentName))
      .option('--if-step <n>', 'only if it is at this step', positive)
      .addHelpText('after', `\nExample:\n  quorate config ${word} prod/web/limits.json`)
      .action(({ namespace, key }: DocumentName, options: ChangeOptions & { ifStep?: number }, self: Command) =>
        withClient(self, terminal, async ({ client, ownName, answer }) => {
          const { releases } = client.config;
          // Also one that has ended: the refusal then says how.
          const { value: newest } = await releases.list(namespace, { key }).next();
          if (!newest) throw new CommandError(`${namespace}/${key} is in no release`, CommandExit.NOT_FOUND);
          const moved = await releases.move(newest, move, {
            ...(await changeOptions(options, ownName)),
            ifStep: options.ifStep,
          });
          answer(moved, () => releaseLine(moved));
        }),
      );
}
