/** Suggestions for invalid command lines. Commander catches typos within one command group; this handles the rest. */
import type { Command } from 'commander';
import { pathOf, tree } from './subcommands.js';

/** The names that other tools, the API or the audit log use for each command. */
const synonyms: Readonly<Record<string, readonly string[]>> = {
  up: ['start', 'serve', 'server', 'agent', 'dev'],
  ui: ['console', 'dashboard', 'web', 'open'],
  config: ['document', 'documents'],
  kv: ['key', 'keys'],
  status: ['info', 'health', 'ps'],
  get: ['show', 'read'],
  put: ['set', 'add', 'create', 'write', 'publish'],
  push: ['apply', 'sync', 'upload'],
  delete: ['del', 'remove'],
  remove: ['delete'],
  revoke: ['delete', 'remove'],
  add: ['create', 'new'],
  create: ['add', 'new'],
  diff: ['compare'],
  copy: ['cp', 'clone'],
  search: ['grep', 'find'],
  history: ['log', 'versions'],
  rollback: ['undo', 'revert'],
  release: ['gray', 'grey', 'beta', 'canary', 'rollout'],
  promote: ['finish'],
  abort: ['abandon', 'cancel', 'back'],
  pause: ['hold'],
  advance: ['resume', 'continue', 'next'],
  consumers: ['listeners', 'subscribers', 'who'],
  whoami: ['who'],
  redact: ['forget'],
  check: ['validate'],
  propose: ['schedule'],
  reject: ['deny', 'decline'],
  withdraw: ['cancel'],
  watch: ['follow', 'tail'],
  namespaces: ['ns'],
  register: ['add', 'create'],
  deregister: ['delete', 'remove'],
  members: ['list', 'ls'],
  role: ['acl', 'acls', 'policy', 'policies', 'rbac', 'permission', 'permissions'],
  grant: ['acl', 'acls', 'policy', 'policies', 'rbac', 'permission', 'permissions'],
  token: ['acl', 'acls'],
  set: ['policy'],
};

/** Options that users often try on the wrong command. */
const optionsElsewhere: Readonly<Record<string, { readonly options: RegExp; readonly meant: string }>> = {
  'quorate config put': { options: /^--(?:to|where|manual|by-hand)$/, meant: 'quorate config release' },
  'quorate config release': { options: /^--(?:at|propose|override)$/, meant: 'quorate config propose --to …' },
};

/** The flags for settings that have another name in the API. */
const optionSynonyms: Readonly<Record<string, string>> = {
  '--accept-refusals': '--accept-rejections',
  '--by-hand': '--manual',
  '--check-form': '--check-syntax',
  '--no-check-form': '--no-check-syntax',
  '--found': '--bootstrap',
  '--from-now-on': '--skip-existing',
  '--guard': '--self-preservation',
  '--guard-at-least': '--self-preservation-min',
  '--guard-hold': '--self-preservation-hold',
  '--guard-percent': '--self-preservation-percent',
  '--guard-window': '--self-preservation-window',
  '--own': '--overrides',
  '--refused': '--denied',
  '--start-within': '--startup-timeout',
};

/** The names that other tools use for instance metadata. */
const metadataOptions = /^--(?:tags?|labels?|metadata)$/;

/** Removes secrets from Commander's error message and adds suggestions. */
export function withHints(message: string, command: Command): string {
  const safe = withFileHint(withoutValue(message)).trimEnd();
  const [stray] =
    /unknown command|required option|too many arguments/.test(message) && command.registeredArguments.length === 0
      ? command.args
      : [];
  const meant =
    stray === undefined
      ? commandsWithOption(message, command)
      : commandsMatching(stray, command)
          .slice(0, 4)
          .map((each) => `"${pathOf(each)}"`);
  const hint = meant.length > 0 ? `Did you mean ${meant.join(' or ')}?` : explanationOf(message, command);
  const withSuggestions = hint ? `${safe.split('\n')[0]}\n(${hint})` : safe;
  const help = pathOf(command).replace('quorate', 'quorate help');
  if (command.commands.length > 0) return `${withSuggestions}\n"${help}" lists the commands.`;
  const dashes = dashesHint(message, command);
  return `${withSuggestions}${dashes}\nUsage: ${pathOf(command)} ${command.usage()}\n"${help}" shows the options and examples.`;
}

/** Explains how to pass an argument that starts with a dash. */
function dashesHint(message: string, { registeredArguments }: Command): string {
  const names = registeredArguments.map((each) => each.name());
  if (names.length === 0 || !message.includes('unknown option')) return '';
  if (names.includes('program')) return '\n(If this option is for your program, put -- before the program.)';
  // A value can look like any option. Elsewhere, a plain long option is more likely a mistake.
  if (!names.includes('value') && /unknown option '--[a-z][a-z-]*['=]/.test(message)) return '';
  return '\n(If this is an argument that starts with a dash, put -- before it, after all options.)';
}

function explanationOf(message: string, { commands, registeredArguments }: Command): string | undefined {
  // Commander would suggest --context or --json, which only look alike.
  if (commands.length === 0 && /unknown option '--(?:comment|reason)['=]/.test(message))
    return 'This command does not take a comment.';
  if (message.includes('too many arguments') && registeredArguments.at(-1)?.name() === 'value')
    return 'Quote a value that contains spaces.';
  return undefined;
}

function commandsWithOption(message: string, command: Command): string[] {
  const [, option = ''] = /unknown option '([\w-]+)/.exec(message) ?? [];
  const has = (flag: string) => command.options.some(({ long }) => long === flag);
  if (metadataOptions.test(option) && has('--meta')) return ['"--meta name=value"'];
  const synonym = optionSynonyms[option];
  if (synonym && has(synonym)) return [synonym];
  const elsewhere = optionsElsewhere[pathOf(command)];
  return elsewhere?.options.test(option) ? [`"${elsewhere.meant}"`] : [];
}

/** Finds commands that match the word, searching under `within` first and then under its parents. */
function commandsMatching(word: string, within: Command): Command[] {
  const isNamed = (command: Command) => [command.name(), ...command.aliases()].includes(word);
  const isMeant = (command: Command) => isNamed(command) || synonyms[command.name()]?.includes(word);
  const found = [within.commands, tree(within).slice(1)]
    .map((all) => all.filter(isMeant))
    .find(({ length }) => length > 0);
  if (!within.parent) return found ?? [];
  // A parent's command with this very name is a better guess than a synonym: `config undo` means `undo`.
  if (found) return found.some(isNamed) ? found : [...within.parent.commands.filter(isNamed), ...found];
  // etcdctl users type `quorate member add`, so look for the word under `quorate cluster`.
  const cluster = within.name() === 'member' && within.parent.commands.find((each) => each.name() === 'cluster');
  return commandsMatching(word, cluster || within.parent);
}

/** Strips the value from an unknown `--password=…` option, so that it does not end up in a CI log. */
function withoutValue(message: string): string {
  return message.replace(/(unknown option '--[\w-]*(?:password|token))=.*'/s, "$1'");
}

function withFileHint(message: string): string {
  return message.replace(
    /unknown option '--(?:password|token)'/,
    '$&: other users can see command-line arguments, so secrets are read from files; see --help and "quorate options"',
  );
}
