/** Signal handling of CLI processes, as PID 1 in a container and when their terminal closes. */
import { type ChildProcess, execFileSync, spawn, spawnSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { mkdir, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { TestCluster } from '../support/cluster.js';
import { freePort } from '../support/ports.js';
import { until } from '../support/until.js';

const main = fileURLToPath(new URL('../../dist/cli/main.js', import.meta.url));
const namespace = ['--fork', '--pid', '--mount-proc', '--kill-child'];
const noNamespaces = spawnSync('unshare', [...namespace, 'true']).status !== 0;
const noTerminals = spawnSync('script', ['-qec', 'true', '/dev/null']).status !== 0;
if (noNamespaces) console.warn('skipped: process namespaces cannot be made here (unshare)');
if (noTerminals) console.warn('skipped: terminals cannot be made here (script)');

/** Allows for a slow host. A member enforces Docker's ten seconds itself, and exits with an error if it needs longer. */
const exitMs = 30_000;

class Run {
  output = '';
  private readonly closed: Promise<void>;

  constructor(readonly child: ChildProcess) {
    for (const stream of [child.stdout, child.stderr])
      stream?.on('data', (bytes: Buffer) => {
        this.output += bytes.toString();
      });
    this.closed = new Promise((resolve) => child.once('close', () => resolve()));
  }

  says(text: string): Promise<unknown> {
    return until(`it says ${text}; it said ${this.output}`, () => this.output.includes(text) || undefined);
  }

  /** Waits for the process to exit and returns its exit code. */
  async ended(): Promise<number | null> {
    await this.closed;
    return this.child.exitCode;
  }
}

let cluster: TestCluster;
const runs: Run[] = [];

const start = (file: string, line: readonly string[]): Run => {
  const environment = {
    ...process.env,
    QUORATE_ENDPOINTS: cluster.endpoints.join(','),
    XDG_CONFIG_HOME: cluster.directory,
  };
  const run = new Run(
    spawn(file, line, { cwd: cluster.directory, env: environment, stdio: ['ignore', 'pipe', 'pipe'], detached: true }),
  );
  runs.push(run);
  return run;
};
const asProcess1 = (...line: string[]): Run => start('unshare', [...namespace, process.execPath, main, ...line]);
const file = (name: string): string => path.join(cluster.directory, name);
const read = (name: string): string => (existsSync(file(name)) ? readFileSync(file(name), 'utf8') : '');
const memberLine = ['member', '--name', 'n1', '--settings', 'cluster.yml'];

/** Returns the host pid of the namespace's first process. */
const insideOf = (run: Run): Promise<number> =>
  until('its process has started', () => {
    const { pid } = run.child;
    const [child] = readFileSync(`/proc/${pid}/task/${pid}/children`, 'latin1').split(' ');
    return child ? Number(child) : undefined;
  });

/**
 * Whether Quorate's signal handlers are installed, detected by SIGHUP. SIGTERM is no indicator: Node catches it from
 * startup, in a way that ends any process except PID 1.
 */
const listens = (pid: number): boolean =>
  BigInt(`0x${/SigCgt:\s+(\w+)/.exec(readFileSync(`/proc/${pid}/status`, 'latin1'))?.[1]}`) % 2n === 1n;

/** Asserts that the process exits with the code, and does not linger. */
async function expectExit(run: Run, code: number): Promise<void> {
  const told = performance.now();
  expect({ code: await run.ended(), output: run.output }).toEqual({ code, output: run.output });
  expect(performance.now() - told).toBeLessThan(exitMs);
}

async function expectStop(run: Run, code: number, signal = 'SIGTERM'): Promise<void> {
  process.kill(await insideOf(run), signal);
  await expectExit(run, code);
}

beforeAll(async () => {
  cluster = await TestCluster.prepare({ members: 3 });
});
afterEach(async () => {
  for (const { child } of runs) if (child.exitCode === null) child.kill('SIGKILL');
  await Promise.all(runs.splice(0).map((run) => run.ended()));
});
afterAll(() => cluster.stop());

it('a member that is stopped during startup does not come up, however long its process takes to exit', async () => {
  const program = `
    const { runMember } = await import('${new URL('../../dist/member/start-member.js', import.meta.url)}');
    void runMember({ name: 'n1', settingsPath: 'cluster.yml' });
    process.emit('SIGTERM', 'SIGTERM');`;
  const run = start(process.execPath, ['--input-type=module', '--eval', program]);
  await expectExit(run, 0);
  expect(run.output).toContain('stopped during startup');
  expect(run.output).not.toContain('member is up');
});

describe.skipIf(noNamespaces)('as PID 1', () => {
  it.each(['member', 'up'])('%s can be stopped right after it starts', async (command) => {
    // The settings come through a pipe after the signal. Otherwise the start could finish before a slow test sends it.
    const settings = `${command}.fifo`;
    execFileSync('mkfifo', [file(settings)]);
    const run = asProcess1(command, '--settings', settings, ...(command === 'member' ? ['--name', 'n1'] : []));
    const pid = await insideOf(run);
    await until('it listens', () => listens(pid));
    process.kill(pid, 'SIGTERM');
    start('cp', ['cluster.yml', settings]);
    await expectExit(run, 0);
    expect(run.output).not.toContain('member is up');
  });

  it('a member stops without a quorum while a write is in flight', async () => {
    const run = asProcess1(...memberLine);
    await run.says('member is up');
    const write = cluster
      .pinned('n1')
      .config.put('app/never', '1')
      .catch((error: Error) => error);
    await expectStop(run, 0);
    expect(await write).toBeInstanceOf(Error);
  });

  it('a member stops while it is waiting to join a cluster', async () => {
    const { client, peer } = await cluster.prepareJoiner('n4');
    const run = asProcess1(
      'member',
      '--name',
      'n4',
      '--join',
      cluster.endpoints.join(),
      '--client',
      client,
      '--peer',
      peer,
    );
    await until('it has a data directory', () => existsSync(file('data/n4/LOCK')));
    await expectStop(run, 0);
    expect(run.output).toContain('stopped during startup');
    cluster.leave('n4');
  });

  it('up stops its members', async () => {
    const run = asProcess1('up');
    await run.says('ready: leader');
    await expectStop(run, 0);
    expect(run.output.match(/"msg":"stopped"/g)).toHaveLength(3);
  });

  it('run recommends an init process and forwards the signal', async () => {
    const program = `process.on('SIGTERM', () => process.exit(7)); setInterval(() => {}, 1000); console.log('program is up')`;
    const run = asProcess1(
      'run',
      '--service',
      'web',
      '--port',
      'auto',
      '--address',
      '127.0.0.1',
      '--',
      process.execPath,
      '-e',
      program,
    );
    await run.says('program is up');
    expect(run.output).toMatch(/start the container with an init process \(docker run --init\)/);
    await expectStop(run, 7);
  });
});

describe.skipIf(noNamespaces)('as PID 1, beside a running cluster', () => {
  let running: TestCluster;
  const command = (line: string): Run => asProcess1('--endpoints', running.endpoints.join(), ...line.split(' '));
  const succeeds = async (run: Run) => expect(await run.ended(), run.output).toBe(0);

  beforeAll(async () => {
    running = await TestCluster.start({ members: 1 });
    await running.client().config.put('app/greeting', 'hello');
    await writeFile(file('program.sh'), "trap 'exit 7' TERM; trap 'exit 8' QUIT; echo started; sleep 600 & wait");
    await succeeds(asProcess1('context', 'set', 'eu', '--endpoints', cluster.endpoints.join()));
  });
  afterAll(() => running.stop());

  const agent = 'agent --address 127.0.0.1 --http 127.0.0.1:PORT --no-dns --cache-dir cache';
  it.each([
    { line: 'config watch app', ready: 'greeting' },
    { line: 'config watch app', ready: 'greeting', signal: 'SIGQUIT', code: 131 },
    { line: 'kv watch /quorate/ --prefix', ready: 'greeting', signal: 'SIGINT' },
    { line: 'status --watch', ready: 'n1', signal: 'SIGHUP' },
    { line: 'service register app/web 127.0.0.1:9', ready: 'registered' },
    { line: 'service watch app/web --json', ready: '\n' },
    { line: 'config sync app plain', ready: 'synced' },
    { line: 'config sync app hooked --reload true', ready: 'synced', warns: true },
    { line: 'config env app -- sh program.sh', ready: 'started', code: 7, warns: true },
    { line: 'config env app -- sh program.sh', ready: 'started', signal: 'SIGQUIT', code: 8, warns: true },
    { line: `${agent} --node a --enable-local-script-checks`, ready: 'is ready', warns: true },
    { line: `${agent} --node b`, ready: 'is ready', signal: 'SIGUSR2' },
    { line: 'region sync --name eu --source-context eu --services app/*', ready: '"msg"' },
    { line: 'kubernetes sync --name k --namespace app --api-server http://127.0.0.1:PORT', ready: '"msg"' },
  ])('%$: $line stops on a signal', async ({ line, ready, signal, code = 0, warns = false }) => {
    const run = command(line.replace('PORT', String(await freePort())));
    await until(`it says ${ready}`, () => run.output.includes(ready) || run.child.exitCode !== null);
    expect(run.child.exitCode, run.output).toBeNull();
    await expectStop(run, code, signal);
    expect(run.output.includes('cannot reap orphaned processes')).toBe(warns);
  });

  it('up --temp runs without a parent, and removes its data', async () => {
    const run = asProcess1('up', '--temp');
    await run.says('\n');
    await expectStop(run, 0);
    expect(existsSync(JSON.parse(run.output).directory)).toBe(false);
  });

  it('a backup, a restore and a rescue ignore what a killed run with the same process ID has left', async () => {
    await writeFile(file('.saved.partial-1'), 'partial');
    for (const name of ['restored/n1.restoring-1', '.rescued.rescue-1']) {
      await mkdir(file(name), { recursive: true });
      await writeFile(file(`${name}/CURRENT`), 'partial');
    }
    await succeeds(command('snapshot save saved'));
    await succeeds(asProcess1(...'snapshot restore saved --settings cluster.yml --name n1 --data restored'.split(' ')));
    await succeeds(asProcess1('data', 'rescue', 'restored/n1', 'rescued'));
  });
});

describe.skipIf(noTerminals)('closing the terminal', () => {
  /** Runs a shell command in a terminal and returns a function that closes the terminal. */
  const inTerminal = (line: string): (() => void) => {
    const { child } = start('script', ['-qfec', line, '/dev/null']);
    return () => void child.kill('SIGKILL');
  };
  const isUp = () =>
    fetch(`http://${cluster.member('n1').client}/version`).then(
      ({ ok }) => ok,
      () => false,
    );
  const member = [process.execPath, main, ...memberLine].join(' ');

  it('shuts a member down gracefully', async () => {
    const tellsCode = `import { writeFileSync } from 'node:fs';
      process.on('exit', (code) => writeFileSync('ended', String(code)));`;
    await writeFile(file('tells-code.mjs'), tellsCode);
    const close = inTerminal(`exec ${member.replace(main, `--import ./tells-code.mjs ${main}`)}`);
    await until('the member is up', isUp);
    close();
    await until('it has ended', () => read('ended') !== '');
    expect(read('ended')).toBe('0');
  });

  // Node.js 20 aborts if it cannot restore the settings of a terminal, here that of standard input, when it exits.
  it.each(['up', memberLine.join(' ')])('ends "%s" with exit code 0 if its output is redirected', async (line) => {
    const name = line.split(' ')[0];
    const command = `${process.execPath} ${main} ${line} > ${name}.log 2>&1`;
    // The outer shell leads the session, so its death sends SIGHUP to the job. The inner one stays for the exit code.
    const close = inTerminal(`(trap : HUP; ${command}; echo $? > ${name}.code); true`);
    await until('the member is up', () => read(`${name}.log`).includes('member is up'));
    close();
    await until('it has ended', () => read(`${name}.code`) !== '');
    expect(read(`${name}.code`), read(`${name}.log`)).toBe('0\n');
  });

  it.each([
    { job: '; true', isTerminal: true },
    { job: '& wait', isTerminal: false },
  ])('"run … $job" passes the terminal to its program: $isTerminal', async ({ job, isTerminal }) => {
    const log = `input-${isTerminal}.log`;
    const run = `${process.execPath} ${main} run --service web --port auto --address 127.0.0.1`;
    await writeFile(file('input.sh'), 'test -t 0 && echo input: true || echo input: false');
    const close = inTerminal(`set -m; ${run} -- sh input.sh > ${log} 2>&1 ${job}`);
    await until('the program has run', () => read(log).includes('input: '));
    close();
    expect(read(log)).toContain(`input: ${isTerminal}`);
  });

  it('does not affect a member started with nohup, and neither does SIGHUP', async () => {
    const close = inTerminal(`nohup ${member} > kept & echo $! > pid; sleep 1000`);
    await until('the member is up', () => read('kept').includes('member is up'));
    const pid = Number(read('pid'));
    try {
      close();
      process.kill(pid, 'SIGHUP');
      await until('it goes on', isUp);
      expect(read('kept')).not.toContain('stopping');
    } finally {
      process.kill(pid, 'SIGTERM');
    }
    await until('it has stopped', () => read('kept').includes('"msg":"stopped"'));
  });
});
