/** The CLI's own parser accepts every command line in the documentation, whether in a code block or in a sentence. */
import { describe, expect, it, vi } from 'vitest';
import { program } from '../../src/cli/program.js';
import { runWith } from '../../src/cli/root.js';
import { pathOf, subcommand, tree } from '../../src/cli/subcommands.js';
import { FakeTerminal } from '../cli/fake-terminal.js';
import { helpExamples } from '../cli/help-examples.js';
import { sourceFiles } from '../support/source-files.js';
import { allPages, readmes } from './manual.js';
import { codeBlocksIn, codeSpansIn } from './page.js';
import { commandsIn } from './shell.js';

// The contexts, files and passwords in the examples do not exist here.
vi.mock('../../src/terminal/call.js', async (original) => ({ ...(await original()), prepareCall: async () => {} }));

/** A value of the right form for each placeholder or variable that needs one. Others stand for a plain name. */
const samples: Readonly<Record<string, string>> = {
  ADDRESS: '10.0.0.1:7101',
  COMMAND: 'status',
  DOCUMENT: 'prod/a.json',
  DURATION: '1m',
  ID: '1',
  LAYER: 'base/a.json',
  N: '1',
  URL: 'https://example.com/',
};

/** Languages whose blocks can contain a command line. */
const withCommands = ['', 'sh', 'console', 'text', 'yaml', 'ini', 'dockerfile'];
/** The grants that begin like a command. */
const grant = /^(?:service register|config approve) \S+$/;
const incomplete = /^Usage: |missing required argument|argument missing|required option/;
const cli = await program(new FakeTerminal());

/** Returns the parser's error message, or undefined if it accepts the arguments. */
async function errorOf(line: readonly string[], { checksValues = true } = {}): Promise<string | undefined> {
  const terminal = new FakeTerminal();
  const root = await program(terminal, line);
  // A group without an action of its own must keep rejecting unknown subcommands.
  for (const command of tree(root)) if (Reflect.get(command, '_actionHandler')) command.action(() => {});
  if (!checksValues)
    for (const { options, registeredArguments } of tree(root))
      for (const each of [...options, ...registeredArguments]) each.parseArg = undefined;
  return (await runWith(root, line, terminal)) === 0 ? undefined : terminal.errors.join('\n').split('\n')[0];
}

/** Returns the arguments of `quorate` in a command that runs it, directly or through another program such as ssh. */
function argumentsIn(words: readonly string[]): string[] | undefined {
  const at = words.findIndex((word, i) => {
    if (!/(?:^|\/bin\/)quorate$/.test(word)) return false;
    const [before, after] = [words[i - 1], words[i + 1]];
    if (before === undefined || /^(?:npx|sudo|exec|do|then|run:|--|[A-Z_]+=.*)$/.test(before)) return true;
    // Elsewhere, the word can also name a namespace, a unit or an image.
    return !before.startsWith('-') && subcommand(cli, after) !== undefined;
  });
  return at < 0 ? undefined : words.slice(at + 1);
}

function withSamples(line: readonly string[]): string[] {
  return line.flatMap((word, i) => {
    if (word === '…') return line[i - 1]?.startsWith('--') && i < line.length - 1 ? ['a/b'] : [];
    const value = line[i - 2] === 'member' && word.startsWith('ADDRESS') ? '10.0.0.1' : word;
    return value
      .replace(/^\[([A-Z]+)\]$|…$/, '$1')
      .replace(/\$?\b[A-Z_]+\b/g, (name) => samples[name] ?? name.replace('$', ''));
  });
}

/** A sentence may name a command and its flags without their values. Once it has an argument, it must have them all. */
function isMention(line: readonly string[]): boolean {
  let [command, names] = [cli, 0];
  for (let next = subcommand(command, line[0]); next; next = subcommand(command, line[names]))
    [command, names] = [next, names + 1];
  return line.includes('…') || (line[names]?.startsWith('-') ?? true);
}

async function errorsIn(markdown: string): Promise<string[]> {
  const errors: string[] = [];
  const check = async (code: string, isInline: boolean) => {
    for (const line of commandsIn(code).map(argumentsIn)) {
      if (line === undefined || line.length === 0) continue;
      const error = await errorOf(withSamples(line));
      if (error && !(incomplete.test(error) && isInline && isMention(line)))
        errors.push(`quorate ${line.join(' ')}: ${error}`);
    }
  };
  for (const { language, code } of codeBlocksIn(markdown)) {
    const isOutput = language === 'text' && !code.includes('$ ');
    if (withCommands.includes(language) && !isOutput) await check(code, false);
  }
  for (const span of codeSpansIn(markdown)) {
    // Sentences often leave out the program's name, as in `config put --secret`.
    const [first, second] = span.split(' ');
    const group = subcommand(cli, first);
    const isCommand = group && subcommand(group, second) && !grant.test(span);
    await check(isCommand ? `quorate ${span}` : span, true);
  }
  return errors;
}

it.each([...allPages(), ...readmes()])('the CLI accepts every command line in $file', async ({ text }) => {
  expect(await errorsIn(text)).toEqual([]);
});

it('the CLI accepts every example in its help', async () => {
  for (const line of [...(await helpExamples()).values()].flat())
    expect(await errorOf(line), line.join(' ')).toBeUndefined();
});

/** Returns the commands that a source file has in double quotes. An interpolated value becomes `VALUE`. */
function quotedIn(source: string): string[][] {
  const text = source.replace(/^\s*(?:\/\/|\/?\*).*/gm, '').replace(/\$\{(?:[^{}]|\{[^{}]*\})*\}/g, 'VALUE');
  return [...text.matchAll(/(?<![=\w])"(quorate\s)?([a-z][^"`]*)"/g)].flatMap(([, name, rest = '']) => {
    const [line = []] = commandsIn(
      rest
        .replace(/\s+/g, ' ')
        .replace(/(?<=[a-z])VALUE/g, '')
        .replaceAll("\\'", "'"),
    );
    const group = subcommand(cli, line[0]);
    return name || (group && subcommand(group, line[1]) && !grant.test(rest)) ? [line] : [];
  });
}

it('the CLI accepts every command that a help text or a message quotes', async () => {
  const quoted = sourceFiles('src').flatMap(({ path, text }) => quotedIn(text).map((line) => ({ path, line })));
  expect(quoted.length).toBeGreaterThan(300);
  const errors: string[] = [];
  for (const { path, line } of quoted) {
    const error = await errorOf(line, { checksValues: !/[A-Z…]/.test(line.join()) });
    // The name of a command or flag may be interpolated, and the last flag's value may be left to the reader.
    if (!error || /unknown \w+ '-*VALUE'|argument missing/.test(error)) continue;
    if (!incomplete.test(error) || !isMention(line)) errors.push(`${path}: quorate ${line.join(' ')}: ${error}`);
  }
  expect(errors).toEqual([]);
});

it('every list command works without arguments, so that a text can quote it by name', async () => {
  for (const name of tree(cli)
    .filter((each) => each.name() === 'list')
    .map(pathOf))
    expect(await errorOf(name.split(' ').slice(1)), name).toBeUndefined();
});

describe('the check', () => {
  const block = (language: string, code: string) => `\`\`\`${language}\n${code}\n\`\`\``;

  it.each([
    '`quorate service list NAMESPACE/SERVICE`',
    '`quorate service instances NAMESPACE`',
    '`quorate config get DOCUMENT VERSION`',
    '`quorate cluster replace NAME`',
    '`quorate cluster\nrepair`',
    '`quorate repair`',
    '`config put --secrets`',
    '`quorate cluster wait --timeout soon`',
    block('sh', 'quorate config get'),
    block('sh', 'true &&\n  echo 1 | quorate config put prod -'),
    block('sh', 'a="$(quorate config get \\\n  prod)"'),
    block('sh', 'kubectl -n quorate exec pod -- quorate state'),
    block('sh', 'docker run IMAGE quorate member --named n1'),
    block('text', '$ quorate status --hashes\nNAME'),
    block('yaml', '- run: npx quorate apply'),
    block('ini', 'ExecStart=/usr/local/bin/quorate run --services web -- ./web'),
  ])('rejects %j', async (markdown) => {
    expect(await errorsIn(markdown)).toHaveLength(1);
  });

  it.each([
    '`quorate config get`',
    '`quorate login --port`',
    '`quorate config consumers DOCUMENT`',
    block('sh', 'kubectl -n quorate apply --filename - # not quorate apply'),
  ])('accepts %j', async (markdown) => {
    expect(await errorsIn(markdown)).toEqual([]);
  });
});
