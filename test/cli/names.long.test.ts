import type { Option } from 'commander';
import { describe, expect, it } from 'vitest';
import { program, run } from '../../src/cli/program.js';
import { runWith } from '../../src/cli/root.js';
import { pathOf, tree } from '../../src/cli/subcommands.js';
import { FakeTerminal } from './fake-terminal.js';

/** Parses a command line and returns what the command's action would receive. No action runs. */
async function parse(text: string) {
  const line = text.split(' ');
  const terminal = new FakeTerminal();
  const root = await program(terminal, line);
  let action: object | undefined;
  for (const command of tree(root))
    command.action(() => {
      action = { path: pathOf(command), args: command.processedArgs, options: command.opts() };
    });
  const code = await runWith(root, line, terminal);
  return { code, action, errors: terminal.errors.join('\n'), loaded: tree(root).map((each) => each.name()) };
}

async function outputOf(text: string): Promise<string> {
  const terminal = new FakeTerminal();
  expect(await run(text.split(' '), terminal)).toBe(0);
  return terminal.output;
}

describe('command names', () => {
  it('"backup" and "snapshot" load and run the same command', async () => {
    const expected = await parse('backup save file');
    expect(expected).toMatchObject({ code: 0, action: { path: 'quorate backup save' } });
    expect(await parse('snapshot save file')).toEqual(expected);
    expect(await outputOf('help snapshot save')).toBe(await outputOf('help backup save'));
  });

  it.each([
    ['config finish', 'config promote', 'a/b --if-step 2'],
    ['config back', 'config abort', 'a/b'],
    ['config hold', 'config pause', 'a/b'],
    ['config next', 'config advance', 'a/b'],
    ['config who', 'config consumers', 'a/b --wait 1s'],
    ['config forget', 'config redact', 'a/b --version 1'],
    ['service subscribers', 'service consumers', 'a/b'],
  ])('"%s" is rejected, and suggests "%s"', async (word, name, rest) => {
    expect(await parse(`${name} ${rest}`)).toMatchObject({ code: 0, action: { path: `quorate ${name}` } });
    for (const line of [`${word} ${rest}`, `help ${word}`]) {
      const terminal = new FakeTerminal();
      expect(await run(line.split(' '), terminal)).toBe(2);
      expect(terminal.errors.join('\n')).toContain(`\n(Did you mean "quorate ${name}"?)\n`);
    }
  });
});

describe('flag names', () => {
  it.each([
    ['--by-hand', '--manual', 'config release a/b v FLAG'],
    ['--by-hand', '--manual', 'config release a/b FLAG'],
    ['--by-hand', '--manual', 'config propose a/b v FLAG'],
    ['--accept-refusals', '--accept-rejections', 'config release a/b v FLAG 2'],
    ['--own', '--overrides', 'config get a/b FLAG'],
    ['--check-form', '--check-syntax', 'config namespace a FLAG'],
    ['--no-check-form', '--no-check-syntax', 'config namespace a FLAG'],
    ['--from-now-on', '--skip-existing', 'config schema put a/b file FLAG'],
    ['--guard', '--self-preservation', 'service set a/b FLAG off'],
    ['--guard-percent', '--self-preservation-percent', 'service set a/b FLAG=60'],
    ['--guard-at-least', '--self-preservation-min', 'service set a/b FLAG 4'],
    ['--guard-window', '--self-preservation-window', 'service set a/b FLAG 2s'],
    ['--guard-hold', '--self-preservation-hold', 'service set a/b FLAG 1m'],
    ['--refused', '--denied', 'audit FLAG'],
    ['--found', '--bootstrap', 'invite n1 127.0.0.1 FLAG'],
    ['--start-within', '--startup-timeout', 'run --service s --port 1 FLAG 3s true'],
  ])('%s is rejected, and suggests %s in "%s"', async (word, flag, line) => {
    expect(await parse(line.replace('FLAG', flag))).toMatchObject({ code: 0 });
    expect(await parse(line.replace('FLAG', word))).toMatchObject({
      code: 2,
      action: undefined,
      errors: expect.stringContaining(`\n(Did you mean ${flag}?)\n`),
    });
  });

  it.each([
    'config release a/b v --manual --for 1m',
    'config release a/b v --manual --accept-rejections 1',
    'config get a/b --overrides --origins',
    'config namespace a --check-syntax --remove',
    'config namespace a --no-check-syntax --remove',
  ])('conflict in "%s"', async (line) => {
    expect(await parse(line)).toMatchObject({ code: 2, errors: expect.stringContaining('cannot be used with') });
  });

  it('leave a negatable setting unset unless a flag is given, and the last flag wins', async () => {
    expect(await parse('config namespace a')).toHaveProperty('action.options', {});
    expect(await parse('config namespace a --check-syntax --no-check-syntax')).toHaveProperty('action.options', {
      checkSyntax: false,
    });
  });
});

describe('--comment and --reason', () => {
  const isEither = ({ long }: Option) => long === '--comment' || long === '--reason';

  it('are both accepted wherever one is, and help shows --comment', async () => {
    const commands = tree(await program(new FakeTerminal())).filter(({ options }) => options.some(isEither));
    expect(commands.length).toBeGreaterThan(25);
    for (const command of commands) {
      const name = pathOf(command).replace('quorate ', '');
      expect(new Set((await outputOf(`help ${name}`)).match(/--(?:comment|reason)/g)), name).toEqual(
        new Set(['--comment']),
      );
      expect(command.parseOptions(['--reason', 'why']).unknown, name).toEqual([]);
      expect(command.opts().comment, name).toBe('why');
      expect(await parse(`${name} --comment a --reason b`), name).toMatchObject({
        code: 2,
        errors: expect.stringContaining('--reason is another name for --comment'),
      });
    }
  });

  it.each(['--reason a', '--comment a', '--reason a --comment a', '--reason b --reason=a'])(
    'satisfy a command that requires a comment: %s',
    async (flags) => {
      expect(await parse(`config freeze prod --until +1h ${flags}`)).toHaveProperty('action.options.comment', 'a');
    },
  );
});
