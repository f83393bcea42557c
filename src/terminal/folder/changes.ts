/** Formats the changes that pull and push make. */
import type { Command } from 'commander';
import { paint } from '../output/colors.js';
import { escapeControls } from '../output/table.js';
import { documentFolder, filePath } from '../parse.js';
import type { Terminal } from '../terminal.js';

const colorOf = {
  add: 'green',
  change: 'cyan',
  delete: 'red',
  keep: undefined,
  skip: undefined,
  conflict: 'yellow',
} as const;

export interface Change {
  readonly name: string;
  readonly action: keyof typeof colorOf;
  readonly note?: string | undefined;
}

export function withFolderArguments(command: Command): Command {
  return command
    .argument('<directory>', 'local directory', filePath)
    .argument(
      '[prefix]',
      'namespace or namespace/prefix that the directory maps to (default: the previous one, or one subdirectory per namespace)',
      documentFolder,
    )
    .option('--overrides', 'the files of layered documents hold their own values; the directory remembers this')
    .option('--dry-run', 'show what would change, without changing anything');
}

export function takesEffect({ action }: Change): boolean {
  return action !== 'keep' && action !== 'skip' && action !== 'conflict';
}

export function changeLine({ name, action, note }: Change, { colours }: Terminal): string {
  return `${paint(action.padEnd(8), colorOf[action], colours)}  ${escapeControls(note ? `${name}  (${note})` : name)}`;
}

export function changeJson({ name, action, note }: Change): object {
  return { name, action, note };
}

export function warn(messages: readonly string[], terminal: Terminal): void {
  for (const message of messages) terminal.writeError(`warning: ${escapeControls(message)}`);
}
