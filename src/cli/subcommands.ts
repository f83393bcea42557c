/** Commands are loaded lazily, because loading all of them takes longer than most commands take to run. */
import type { Command } from 'commander';
import type { Terminal } from '../terminal/terminal.js';

/** A loader for each command, keyed by name. The help keeps this order, unless help-sections.ts groups the commands. */
export type Subcommands = Readonly<Record<string, () => Promise<(terminal: Terminal) => Command>>>;

/** Aliases, which apply in every group that has a command of that name. */
export const aliases: Readonly<Record<string, string>> = {
  list: 'ls',
  get: 'cat',
  delete: 'rm',
  remove: 'rm',
  deregister: 'rm',
  backup: 'snapshot',
};

const declared = new WeakMap<Command, Subcommands>();

export function withSubcommands(group: Command, subcommands: Subcommands): Command {
  declared.set(group, subcommands);
  return group;
}

/** Loads the command that the words name. If they name none, loads all commands for the help and for suggestions. */
export async function loadSubcommands(group: Command, words: readonly string[], terminal: Terminal): Promise<void> {
  const all = Object.entries(declared.get(group) ?? {});
  const [first = '', ...rest] = afterOptions(group, words);
  const named = all.find(([name]) => name === first || aliases[name] === first);
  for (const [name, load] of named ? [named] : all) {
    const command = subcommand(group, name) ?? (await load())(terminal);
    if (!command.parent) group.enablePositionalOptions().addCommand(command);
    await loadSubcommands(command, named ? rest : [], terminal);
  }
}

/** Skips the command's leading options and their values, and returns the remaining words. */
export function afterOptions(command: Command, words: readonly string[]): readonly string[] {
  const [flag, value] = words[0]?.split('=') ?? [];
  const option = flag && command.options.find(({ long, short }) => flag === long || flag === short);
  return option ? afterOptions(command, words.slice(option.required && value === undefined ? 2 : 1)) : words;
}

export function subcommand(group: Command, word = ''): Command | undefined {
  return group.commands.find((command) => command.name() === word || command.aliases().includes(word));
}

export function tree(command: Command): Command[] {
  return [command, ...command.commands.flatMap(tree)];
}

/** Returns the full name of a command, such as "quorate config put". */
export function pathOf(command: Command): string {
  return command.parent ? `${pathOf(command.parent)} ${command.name()}` : command.name();
}
