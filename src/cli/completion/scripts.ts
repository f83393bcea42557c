/**
 * Shell completion scripts. Commands and options are built into the script. For other words it calls `quorate
 * completion SHELL -- WORDS`, and falls back to file names.
 */
import type { Command } from 'commander';
import { tree } from '../subcommands.js';

interface CommandWords {
  /** For example " config list". Empty for the root command. */
  readonly path: string;
  /** Every way to type the command's path: with its name, and with each alias. */
  readonly spellings: readonly string[];
  /** The subcommands and flags that may follow. */
  readonly words: string;
}

function commandWordsOf(root: Command): CommandWords[] {
  const pathOf = (command: Command | null): string =>
    command?.parent ? `${pathOf(command.parent)} ${command.name()}` : '';
  const namesOf = (command: Command) => [command.name(), ...command.aliases()];
  return tree(root).map((command) => ({
    path: pathOf(command),
    spellings: namesOf(command).map((name) => `'${pathOf(command.parent)} ${name}'`),
    words: [
      ...command.createHelp().visibleCommands(command).flatMap(namesOf),
      ...command.options.flatMap(({ long }) => long ?? []),
      '--help',
    ].join(' '),
  }));
}

/** Generates a bash or zsh function that takes the words after `quorate` and prints completions for the last word. */
function offersFunction(root: Command, shell: string): string {
  const commands = commandWordsOf(root);
  return `_quorate_offers() {
  local at='' words='' word last='' before=''
  for word in "$@"; do
    case "$at $last" in
${commands
  .slice(1)
  .map(({ path, spellings }) => `      ${spellings.join('|')}) at='${path}' ;;`)
  .join('\n')}
    esac
    before=$last last=$word
  done
  case "$at" in
${commands.map(({ path, words }) => `    '${path}') words='${words}' ;;`).join('\n')}
  esac
  if [[ $last == -* ]]; then echo "$words"
  elif [[ $words != -* && $before != -* ]]; then echo "\${words%% -*}"
  else quorate completion ${shell} -- "$@" 2>/dev/null </dev/null
  fi
}`;
}

function bash(root: Command): string {
  return `${offersFunction(root, 'bash')}
_quorate() {
  local offer IFS=$' \\n'
  COMPREPLY=()
  for offer in $(_quorate_offers "\${COMP_WORDS[@]:1:COMP_CWORD}"); do
    [[ $offer == "\${COMP_WORDS[COMP_CWORD]}"* ]] && COMPREPLY+=("$offer")
  done
  [[ \${COMPREPLY[0]-} == */ ]] && compopt -o nospace 2>/dev/null
  return 0
}
complete -o default -F _quorate quorate
`;
}

function zsh(root: Command): string {
  return `#compdef quorate
${offersFunction(root, 'zsh')}
_quorate() {
  local -a offers=($(_quorate_offers "\${(@Q)words[2,CURRENT]}"))
  (( $#offers )) || { _files; return; }
  compadd -S '' -- \${(M)offers:#*/}
  compadd -- \${offers:#*/}
  (( compstate[nmatches] ))
}
if [[ $funcstack[1] == _quorate ]]; then _quorate
else
  (( $+functions[compdef] )) || { autoload -Uz compinit && compinit; }
  compdef _quorate quorate
fi
`;
}

function fish(root: Command): string {
  const commands = commandWordsOf(root);
  return `function __quorate_offers
  set -l line (commandline -opc)[2..-1]
  set -l last (commandline -ct)
  set -l at ''
  set -l words
  for word in $line
    switch "$at $word"
${commands
  .slice(1)
  .map(({ path, spellings }) => `      case ${spellings.join(' ')}; set at '${path}'`)
  .join('\n')}
    end
  end
  switch "$at"
${commands.map(({ path, words }) => `    case '${path}'; set words ${words}`).join('\n')}
  end
  if string match -q -- '-*' "$last"
    string match -- '-*' $words
  else if not string match -q -- '-*' $words[1] "$line[-1]"
    string match -v -- '-*' $words
  else
    quorate completion fish -- $line "$last" 2>/dev/null </dev/null | string match '*'; or __fish_complete_path "$last"
  end
end
complete -c quorate -f -a '(__quorate_offers)'
`;
}

export const scripts = { bash, zsh, fish };
