/** Finds the commands and flags that a release documents, and those that this version has. */

/** Returns the long flags of each command in docs/reference/cli.md, by each of the command's names, such as `config ls`. */
export function documentedCommands(reference: string): Map<string, string[]> {
  const commands = new Map<string, string[]>();
  for (const [, path = '', help = ''] of reference.matchAll(/^#+ quorate (.+)\n\n```text\n([\s\S]*?)^```$/gm)) {
    const flags = help.match(/(?<=^ {2}(?:-\w, )?)--[\w-]+/gm) ?? [];
    // This command lists the flags of the root command.
    if (path === 'options') commands.set('', flags.splice(0));
    const parents = path.split(' ').slice(0, -1);
    const names = help.split(/\s/)[parents.length + 2]?.split('|') ?? [];
    for (const name of names) commands.set([...parents, name].join(' '), flags);
  }
  if (!commands.has('')) throw new Error('cannot parse the CLI reference');
  return commands;
}

/** Returns the subcommands and flags that a bash completion script offers after a command. Throws if it has no such command. */
export function wordsAfter(script: string, command: string): string[] {
  const paths = [...script.matchAll(/^ *('.*')\) at='([^']*)'/gm)];
  let at = '';
  for (const name of command.split(' ').filter(Boolean)) {
    const next = paths.find(([, spellings]) => spellings?.split('|').includes(`'${at} ${name}'`))?.[2];
    if (next === undefined) throw new Error(`there is no command "quorate${at} ${name}"`);
    at = next;
  }
  return new RegExp(`^ *'${at}'\\) words='([^']*)'`, 'm').exec(script)?.[1]?.split(' ') ?? [];
}
