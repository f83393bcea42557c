/** The four libraries, and how to build the test program against a version of each. */
import { spawnSync } from 'node:child_process';
import { cpSync, readdirSync } from 'node:fs';
import path from 'node:path';
import { build as bundle } from 'esbuild';
import { packageFile } from '../../../src/base/package.js';
import { buildProgram } from '../../compat/languages.js';
import { runOrThrow } from '../../compat/processes.js';
import { buildOnce, directoryOf } from '../../support/cached-build.js';
import { dependenciesOf, lightJvm } from '../../support/java.js';
import { installRequirements, pythonOf } from '../../support/virtual-environment.js';
import type { Launch } from '../languages.js';
import type { Protocol } from './proxy.js';
import { http2 } from './request.js';

export const libraryNames = ['TypeScript', 'Python', 'Go', 'Java'] as const;
export type LibraryName = (typeof libraryNames)[number];

/** One version of the libraries. */
export interface Sources {
  /** The directory with `python`, `go` and `java`. */
  readonly clients: string;
  /** The entry point of the TypeScript client. */
  readonly typescript: string;
}

export function sourcesIn(checkout: string): Sources {
  return { clients: path.resolve(checkout, 'clients'), typescript: path.resolve(checkout, 'src/client/index.ts') };
}

export const checkout = sourcesIn(packageFile('.'));

interface Library {
  readonly protocol: Protocol;
  /** The servers and middleware that count requests. The first is the default. */
  readonly servers: readonly [string, ...string[]];
  /** The gRPC servers that count calls, in the programs of ../grpc. */
  readonly grpcServers: readonly [string, ...string[]];
  /** The ways to call a service with a timeout. The first is the default. */
  readonly callers: readonly [string, ...string[]];
  /** A shell command that succeeds if the language is installed. */
  readonly probe: string;
  /** @param directory an empty directory for the result */
  build(sources: Sources, directory: string): Promise<Launch>;
}

const programOf = (file: string) => path.join(import.meta.dirname, 'programs', file);

export const libraries: Readonly<Record<LibraryName, Library>> = {
  TypeScript: {
    protocol: 'grpc',
    servers: ['node:http', http2],
    grpcServers: ['grpc-js'],
    callers: ['signal', 'attemptMs'],
    probe: 'exit 0',
    build: (sources, directory) => bundleTypeScript(sources, directory, programOf('typescript/program.ts')),
  },
  Python: {
    protocol: 'http',
    servers: ['built-in', 'werkzeug', 'hidden socket', 'uvicorn', http2],
    grpcServers: ['grpcio', 'grpc.aio', 'grpc.aio with threads'],
    callers: ['urllib', 'requests'],
    probe: 'python3 -c "import sys, ensurepip; sys.exit(sys.version_info < (3, 10))"',
    build: (sources, directory) => buildPython(sources, directory, programOf('python'), programOf('python/program.py')),
  },
  Go: {
    protocol: 'http',
    servers: ['built-in', http2],
    grpcServers: ['grpc-go'],
    callers: ['Client.Timeout', 'Transport'],
    probe: 'go version',
    async build({ clients }, directory) {
      const { command } = await buildProgram('go', path.join(clients, 'go'), directory, programOf('go/main.go'));
      // This takes effect in a build with GOFLAGS=-race.
      return { command, env: { GORACE: 'halt_on_error=1 atexit_sleep_ms=0' } };
    },
  },
  Java: {
    protocol: 'http',
    servers: ['built-in', 'servlet', http2],
    grpcServers: ['grpc-java'],
    callers: ['URLConnection', 'HttpClient'],
    probe: 'command -v mvn && command -v javac',
    build: (sources, directory) => buildJava(sources, directory, programOf('java'), 'Program'),
  },
};

export async function bundleTypeScript({ typescript }: Sources, directory: string, program: string): Promise<Launch> {
  const outfile = path.join(directory, 'program.cjs');
  const alias = { quorate: typescript, 'quorate/grpc': path.join(path.dirname(typescript), 'grpc/index.ts') };
  const resolution = { alias, nodePaths: [packageFile('node_modules')] };
  await bundle({ entryPoints: [program], outfile, bundle: true, platform: 'node', logLevel: 'error', ...resolution });
  return { command: [process.execPath, outfile] };
}

/** @param project the directory with the program's requirements.txt */
export async function buildPython(
  { clients }: Sources,
  directory: string,
  project: string,
  program: string,
): Promise<Launch> {
  await installRequirements(project);
  // Python writes its bytecode beside the copy.
  cpSync(path.join(clients, 'python/src'), directory, { recursive: true });
  return { command: [pythonOf(project), program], env: { PYTHONPATH: directory } };
}

/** @param program the directory with the program's classes and its pom.xml */
export async function buildJava(
  { clients }: Sources,
  directory: string,
  program: string,
  main: string,
): Promise<Launch> {
  const [library, project] = [path.join(clients, 'java'), path.join(directory, 'contract')];
  const jars = [...(await dependenciesOf(program, 'runtime')), ...(await dependenciesOf(library))];
  for (const source of [program, path.join(library, 'src/main/java')])
    cpSync(source, path.join(project, 'src'), { recursive: true });
  const options = ['-encoding', 'UTF-8', '--release', '17', '-cp', jars.join(path.delimiter), '-d', 'classes'];
  const build = { project, inputs: ['src'], settings: options };
  await buildOnce(build, (cwd) => {
    const files = readdirSync(cwd, { recursive: true, encoding: 'utf8' }).filter((file) => file.endsWith('.java'));
    const sources = files.filter((file) => !file.endsWith('module-info.java'));
    return runOrThrow(['javac', ...lightJvm.map((flag) => `-J${flag}`), ...options, ...sources], { cwd });
  });
  const classpath = [path.join(directoryOf(build), 'classes'), ...jars].join(path.delimiter);
  const flags = [...lightJvm, '-XX:-UsePerfData', '-Dfile.encoding=UTF-8'];
  return { command: ['java', ...flags, '-cp', classpath, main] };
}

export function isInstalled(name: LibraryName): boolean {
  return spawnSync(libraries[name].probe, { shell: true }).status === 0;
}
