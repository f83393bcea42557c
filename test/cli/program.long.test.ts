import type { Command } from 'commander';
import { describe, expect, it } from 'vitest';
import { program, run } from '../../src/cli/program.js';
import { tree } from '../../src/cli/subcommands.js';
import { callSettings } from '../../src/terminal/call.js';
import { FakeTerminal } from './fake-terminal.js';
import { runCli } from './run-cli.js';

describe('an unreachable cluster', () => {
  it('is reported with its addresses, the cause and a remedy', async () => {
    const { code, errors } = await runCli(['config', 'get', 'a/b', '--endpoints', '127.0.0.1:9', '--timeout', '2s']);
    expect(code).toBe(5);
    expect(errors).toBe(
      'error: no member responds at 127.0.0.1:9 (connect ECONNREFUSED 127.0.0.1:9): start the cluster, or specify its members with --endpoints  (UNREACHABLE)',
    );
  });
});

describe('usage errors', () => {
  it.each([
    [['frobnicate'], "unknown command 'frobnicate'"],
    [['config', 'get'], "missing required argument 'document'"],
    [['config', 'get', 'noslash'], 'namespace/key'],
    [['config', 'get', 'a/b', '--frob'], "unknown option '--frob'"],
    [['config', 'get', 'a/b', '--version', 'x'], 'whole number'],
    [['config', 'get', 'a/b', 'c'], 'too many arguments'],
    [['config', 'put', 'a/b'], 'missing value'],
    [['config', 'put', 'a/b', '-Xmx512m'], 'put -- before it'],
    [['kv', 'put', 'k', '--spring.profiles.active=prod'], 'put -- before it'],
    [['kv', 'get', '-key'], 'put -- before it'],
    [['config', 'search', '-Xmx'], 'put -- before it'],
    [['config', 'put', 'a/b', 'v', '--file', 'f'], 'not both'],
    [['config', 'put', 'a/b', '--file', '/no/such/file'], 'cannot read /no/such/file'],
    [['config', 'rollback', 'a/b/'], 'is rolled back to a time'],
    [['service', 'register', 'a/b', 'host'], 'host:port'],
    [['service', 'instances', 'a/b', '--status', 'LOST'], 'UP, DRAINING, DOWN or STARTING'],
    [['status', '--timeout', '10'], 'duration'],
    [['status', '--endpoints', 'nowhere'], 'host:port'],
    [['completion', 'tcsh'], 'Allowed choices are bash'],
    [['member'], "required option '--name <name>'"],
  ])('%j exits with 2 and explains the error', async (line, text) => {
    const { code, errors, output } = await runCli(line);
    expect(code).toBe(2);
    expect(errors).toContain('error: ');
    expect(errors).toContain(text);
    expect(output).toBe('');
  });

  it('shows the help when no command is given', async () => {
    const { code, errors } = await runCli([]);
    expect(code).toBe(2);
    expect(errors).toContain('Usage: quorate');
  });

  it('reports an invalid QUORATE_ENDPOINTS', async () => {
    const terminal = new FakeTerminal();
    terminal.environment.QUORATE_ENDPOINTS = 'nowhere';
    expect(await run(['status'], terminal)).toBe(2);
    expect(terminal.errors.join()).toContain('QUORATE_ENDPOINTS');
  });

  it('ignores an invalid QUORATE_ENDPOINTS in offline commands', async () => {
    const terminal = new FakeTerminal();
    terminal.environment.QUORATE_ENDPOINTS = 'nowhere';
    expect(await run(['snapshot', 'inspect', '/no/such/file'], terminal)).toBe(65);
    expect(terminal.errors.join()).toContain('cannot read /no/such/file');
  });
});

describe('help', () => {
  it('has a description for every command', async () => {
    for (const each of tree(await program(new FakeTerminal()))) expect(each.description(), each.name()).not.toBe('');
  });

  it('explains the exit codes', async () => {
    const { code, output } = await runCli(['exit-codes']);
    expect(code).toBe(0);
    expect(output).toMatch(/^ +4 {2}a precondition failed/m);
    expect((await runCli(['help', 'exit-codes'])).output).toMatch(/^ +3 {2}/m);
  });

  it("prints the version, without conflicting with a subcommand's --version option", async () => {
    expect((await runCli(['--version'])).output).toMatch(/^\d+\.\d+\.\d+\n$/);
    expect((await runCli(['config', 'get', '--help'])).output).toContain('--version <n>');
  });
});

describe('shared options', () => {
  async function settingsOf(line: string[], environment: Record<string, string> = {}) {
    const terminal = new FakeTerminal();
    Object.assign(terminal.environment, environment);
    const root = await program(terminal, line);
    let seen: ReturnType<typeof callSettings> | undefined;
    const status = root.commands
      .find((each) => each.name() === 'config')
      ?.commands.find((each) => each.name() === 'get');
    status?.action((_name, _options, self: Command) => {
      seen = callSettings(self, terminal);
    });
    await root.parseAsync(line, { from: 'user' });
    return seen;
  }

  it('apply before and after the command, and the innermost wins', async () => {
    const line = ['--endpoints', 'a:1', '--timeout', '3s', 'config', '--json', 'get', 'a/b', '--endpoints', 'b:2,c:3'];
    expect(await settingsOf(line)).toMatchObject({ endpoints: ['b:2', 'c:3'], timeoutMs: 3_000, format: 'json' });
  });

  it('default to the environment, and endpoints then to ./cluster.yml', async () => {
    expect(await settingsOf(['config', 'get', 'a/b'], { QUORATE_ENDPOINTS: 'e:1' })).toMatchObject({
      endpoints: ['e:1'],
      timeoutMs: 10_000,
      format: undefined,
    });
    expect((await settingsOf(['config', 'get', 'a/b']))?.endpoints).toEqual([
      '127.0.0.1:7101',
      '127.0.0.1:7102',
      '127.0.0.1:7103',
    ]);
  });
});

describe('an unknown command or option', () => {
  it.each([
    ['confg', 'Did you mean config?'],
    ['config putt a/b', 'Did you mean put?'],
    ['config set a/b c', '"quorate config put"'],
    ['config gray a/b', '"quorate config release"'],
    ['config undo 7', '"quorate undo" or "quorate config rollback"'],
    ['service undo 7', '"quorate undo"'],
    ['config apply .', '"quorate apply" or "quorate config push"'],
    ['service deregister a/b/c --reason x', "'--reason'\n(This command does not take a comment.)\nUsage"],
    ['config unfreeze a --comment=x', 'This command does not take a comment'],
    ['config put a/b light blue', 'Quote a value that contains spaces'],
    ['kv put a light blue', 'Quote a value that contains spaces'],
    ['config decline 7', '"quorate config reject"'],
    ['config put a/b c --to 1', '"quorate config release"'],
    ['config release a/b c --at +1h', '"quorate config propose --to …"'],
    ['config release a/b c --to 10.0.0.5', "--where 'instance in"],
    ['config release a/b c --to 50% --to 10%', 'cannot be smaller'],
    ['acl', '"quorate role" or "quorate grant" or "quorate token"'],
    ['policy list', '"quorate role" or "quorate grant"'],
    ['service policy a/b', '"quorate service set"'],
    ['service register a/b h:1 --tag v1', '"--meta name=value"'],
    ['service instances a/b --label=v1', '"--meta name=value"'],
    ['service register a/b nowhere', 'such as 10.0.0.5:8080'],
    ['import --from-etcd old', 'as in old:2379'],
    ['import --from-zookeeper old', 'as in old:2181'],
    ['import --from-consul old', 'as in old:8500'],
    ['get a/b', '"quorate config get"'],
    ['start', '"quorate up"'],
    ['cluster status', '"quorate status"'],
    ['member list', '"quorate cluster members"'],
    ['user create ann', '"quorate user add"'],
    ['audit verfy', '"quorate help audit"'],
    ['help config putt', 'Did you mean put?'],
    ['config get', 'Usage: quorate config get [options] <document>'],
    ['constructor', '"quorate help" lists'],
  ])('%s suggests %s', async (line, text) => {
    expect(await runCli(line.split(' '))).toEqual({ code: 2, output: '', errors: expect.stringContaining(text) });
  });
});

describe('the command tree', () => {
  it.each(['help config put', 'config help put', '-o json help config put a/b'])('has help at "%s"', async (line) => {
    expect(await runCli(line.split(' '))).toEqual(await runCli(['config', 'put', '--help']));
  });

  it('loads only the commands that the command line needs', async () => {
    const root = await program(new FakeTerminal(), ['--user', 'status', 'config', '--timeout=1s', 'cat', 'a/b']);
    expect(tree(root).map((each) => each.name())).toEqual(['quorate', 'config', 'get']);
  });
});
