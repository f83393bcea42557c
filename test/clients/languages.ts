/** Installs each client library outside the checkout as its guide says, and builds the guide's program against it. */
import { cp, mkdtemp } from 'node:fs/promises';
import path from 'node:path';
import { packageFile } from '../../src/base/package.js';
import { runOrThrow } from '../compat/processes.js';

export interface Launch {
  readonly command: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
}

export interface Language {
  /** The exit code after a clean shutdown on SIGTERM. */
  readonly exitCode: number;
  /** @param directory a temporary directory */
  install(directory: string): Promise<Launch>;
  lint?(directory: string): Promise<void>;
  /** Runs the tests that are written in the language itself. */
  test?(): Promise<unknown>;
}

/** These options make short runs, and many small JVMs side by side, cheaper. */
export const lightJvm = ['-XX:TieredStopAtLevel=1', '-XX:+UseSerialGC', '-XX:-UsePerfData'];

/** Copies a directory of the checkout, and returns the copy with a function that runs a command in it. */
async function copyOf(source: string, parent: string) {
  const cwd = await mkdtemp(path.join(parent, `${path.basename(source)}-`));
  await cp(packageFile(source), cwd, { recursive: true, filter: (file) => path.basename(file) !== 'target' });
  return { cwd, run: (...command: string[]) => runOrThrow(command, { cwd }) };
}

export function maven(cwd: string, ...goals: string[]): Promise<string> {
  const env = { MAVEN_OPTS: process.env.MAVEN_OPTS ?? lightJvm.join(' ') };
  return runOrThrow(['mvn', '-q', '-B', ...goals], { cwd, env });
}

export async function installJavaLibrary(directory: string): Promise<void> {
  await maven((await copyOf('clients/java', directory)).cwd, '-Dmaven.test.skip', 'install');
}

/** Runs the contract's cells whose titles match every pattern. */
export function runContract(patterns: readonly string[], env = {}): Promise<string> {
  const command = [process.execPath, '--import', 'tsx', 'test/clients/contract/main.ts', ...patterns, '--quiet'];
  return runOrThrow(command, { cwd: packageFile('.'), env });
}

export const languages = {
  python: {
    exitCode: 0,
    async install(directory) {
      const [library, { cwd, run }] = [
        await copyOf('clients/python', directory),
        await copyOf('examples/python', directory),
      ];
      await run('python3', '-m', 'venv', '.venv');
      await run('.venv/bin/pip', 'install', '--quiet', library.cwd);
      return { command: [path.join(cwd, '.venv/bin/python'), path.join(cwd, 'greeter.py')] };
    },
    async lint(directory) {
      const { run } = await copyOf('clients/python', directory);
      await run('python3', '-m', 'venv', '.venv');
      await run('.venv/bin/pip', 'install', '--quiet', '--no-compile', 'ruff==0.17.8', 'mypy==2.5.0');
      await run('.venv/bin/ruff', 'check', 'src', 'tests');
      await run('.venv/bin/ruff', 'format', '--check', 'src', 'tests');
      await run('.venv/bin/mypy', 'src', packageFile('examples/python/greeter.py'));
    },
    test: () =>
      runOrThrow(['python3', '-B', '-m', 'unittest', 'discover', 'tests'], {
        cwd: packageFile('clients/python'),
        env: { PYTHONPATH: packageFile('clients/python/src') },
      }),
  },
  go: {
    exitCode: 0,
    async install(directory) {
      const [library, { cwd, run }] = [await copyOf('clients/go', directory), await copyOf('examples/go', directory)];
      await run('go', 'mod', 'edit', `-replace=quorate/client=${library.cwd}`);
      await run('go', 'build', '-buildvcs=false', '-o', 'greeter');
      return { command: [path.join(cwd, 'greeter')] };
    },
    async lint(directory) {
      const { cwd, run } = await copyOf('clients/go', directory);
      const unformatted = await run('gofmt', '-l', '.');
      if (unformatted) throw new Error(`run gofmt on ${unformatted}`);
      await run('go', 'vet', './...');
      await run('go', 'run', 'honnef.co/go/tools/cmd/staticcheck@v0.7.0', './...');
      // The race detector needs cgo, which conda-forge's Go disables by default.
      const env = { CGO_ENABLED: '1', CC: process.env.CC ?? 'cc' };
      await runOrThrow(['go', 'test', '-race', '-trimpath'], { cwd, env });
      await runContract(['^go'], { ...env, GOFLAGS: '-race' });
    },
    test: () => runOrThrow(['go', 'test', '-count=1'], { cwd: packageFile('clients/go') }),
  },
  java: {
    exitCode: 143,
    async install(directory) {
      const { cwd } = await copyOf('examples/java', directory);
      await installJavaLibrary(directory);
      await maven(cwd, 'package');
      return { command: ['java', ...lightJvm, '-jar', path.join(cwd, 'target/greeter.jar')] };
    },
    async lint(directory) {
      const { cwd } = await copyOf('clients/java', directory);
      await maven(
        cwd,
        '-Dmaven.compiler.failOnWarning',
        '-Dmaven.test.skip',
        '-Prelease',
        'package',
        'checkstyle:check',
      );
    },
  },
} satisfies Record<string, Language>;

/** Needs no package registry. */
export const pythonFromSource: Launch = {
  command: ['python3', '-B', packageFile('examples/python/greeter.py')],
  env: { PYTHONPATH: packageFile('clients/python/src') },
};
