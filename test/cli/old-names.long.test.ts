import type { Option } from 'commander';
import { describe, expect, it } from 'vitest';
import { program, run } from '../../src/cli/program.js';
import { RenamedOption } from '../../src/cli/renamed-option.js';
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

describe('command aliases', () => {
  it.each([
    ['config promote', 'config finish', 'a/b --if-step 2'],
    ['config abort', 'config back', 'a/b'],
    ['config pause', 'config hold', 'a/b'],
    ['config advance', 'config next', 'a/b'],
    ['config consumers', 'config who', 'a/b --wait 1s'],
    ['service consumers', 'service subscribers', 'a/b'],
    ['config redact', 'config forget', 'a/b --version 1'],
    ['snapshot save', 'backup save', 'file'],
  ])('"%s" and "%s" load and run the same command', async (name, alias, rest) => {
    const expected = await parse(`${name} ${rest}`);
    expect(expected).toMatchObject({ code: 0, action: { path: `quorate ${name}` } });
    expect(await parse(`${alias} ${rest}`)).toEqual(expected);
    expect(await outputOf(`help ${alias}`)).toBe(await outputOf(`help ${name}`));
  });

  it('apply only in their own group', async () => {
    expect(await parse('cluster finish n1')).toMatchObject({ code: 2, action: undefined });
  });
});

describe('renamed flags', () => {
  // In each line, FLAG stands for the new flag and then for the old one.
  const flags: [flag: string, oldFlag: string, line: string, options: object][] = [
    ['--manual', '--by-hand', 'config release a/b v FLAG', { byHand: true }],
    ['--manual', '--by-hand', 'config propose a/b v FLAG', { byHand: true }],
    ['--accept-rejections', '--accept-refusals', 'config release a/b v FLAG 2', { acceptRefusals: 2 }],
    ['--overrides', '--own', 'config get a/b FLAG', { own: true }],
    ['--check-syntax', '--check-form', 'config namespace a FLAG', { checkForm: true }],
    ['--no-check-syntax', '--no-check-form', 'config namespace a FLAG', { checkForm: false }],
    ['--skip-existing', '--from-now-on', 'config schema put a/b file FLAG', { fromNowOn: true }],
    ['--self-preservation', '--guard', 'service set a/b FLAG off', { guard: 'off' }],
    ['--self-preservation-percent', '--guard-percent', 'service set a/b FLAG=60', { guardPercent: 60 }],
    ['--self-preservation-min', '--guard-at-least', 'service set a/b FLAG 4', { guardAtLeast: 4 }],
    ['--self-preservation-window', '--guard-window', 'service set a/b FLAG 2s', { guardWindow: 2_000 }],
    ['--self-preservation-hold', '--guard-hold', 'service set a/b FLAG 1m', { guardHold: 60_000 }],
    ['--denied', '--refused', 'audit FLAG', { refused: true }],
    ['--bootstrap', '--found', 'invite n1 127.0.0.1 FLAG', { found: true }],
    ['--startup-timeout', '--start-within', 'run --service s --port 1 FLAG 3s true', { startWithin: 3_000 }],
  ];

  it.each(flags)('%s and %s mean the same in "%s"', async (flag, oldFlag, line, options) => {
    const expected = await parse(line.replace('FLAG', flag));
    expect(expected).toMatchObject({ code: 0, action: { options } });
    expect(await parse(line.replace('FLAG', oldFlag))).toEqual(expected);
  });

  it('are all covered by this test', async () => {
    const options = tree(await program(new FakeTerminal())).flatMap((command) => command.options);
    const renamed = options.filter((option) => option instanceof RenamedOption).map(({ oldFlag }) => oldFlag);
    expect(new Set(renamed)).toEqual(new Set(flags.map(([, oldFlag]) => oldFlag)));
  });

  it.each(flags)('help shows %s but not %s', async (flag, oldFlag, line) => {
    const words = (await outputOf(line.replace(/FLAG.*/, '--help'))).split(/[^\w-]+/);
    expect(words).toContain(flag);
    expect(words).not.toContain(oldFlag);
  });

  it('are completed under both names', async () => {
    const words = (await outputOf('completion bash')).split(/[^\w-]+/);
    expect(words).toEqual(expect.arrayContaining(flags.flatMap((row) => row.slice(0, 2))));
    expect(await outputOf('completion bash -- service set a/b --guard o')).toBe('on\noff\n');
  });

  it.each([
    ['--manual', '--by-hand', 'config release a/b v FLAG --for 1m', 'cannot be used with'],
    ['--manual', '--by-hand', 'config release a/b v FLAG --accept-refusals 1', 'cannot be used with'],
    ['--accept-rejections', '--accept-refusals', 'config release a/b v --manual FLAG 1', 'cannot be used with'],
    ['--overrides', '--own', 'config get a/b FLAG --origins', 'cannot be used with'],
    ['--self-preservation', '--guard', 'service set a/b FLAG maybe', 'Allowed choices are on, off'],
    ['--self-preservation-min', '--guard-at-least', 'service set a/b FLAG x', 'whole number'],
    ['--startup-timeout', '--start-within', 'run --service s --port 1 FLAG', 'argument missing'],
  ])('%s and %s are both rejected in "%s"', async (flag, oldFlag, line, message) => {
    for (const each of [flag, oldFlag])
      expect(await parse(line.replace('FLAG', each))).toMatchObject({
        code: 2,
        errors: expect.stringContaining(message),
      });
  });

  it('leave a negatable setting unset unless a flag is given, and the last flag wins', async () => {
    expect(await parse('config namespace a')).toHaveProperty('action.options', {});
    expect(await parse('config namespace a --check-form --no-check-syntax')).toHaveProperty('action.options', {
      checkForm: false,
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
