/** Builds a gRPC server in each language. In Python, Go and Java, its interceptor is the guide's own text. */
import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { runOrThrow } from '../../compat/processes.js';
import { Page } from '../../docs/page.js';
import { buildJava, buildPython, bundleTypeScript, type LibraryName, type Sources } from '../contract/libraries.js';
import type { Launch } from '../languages.js';
import { services } from './calls.js';

/** @param directory an empty directory for the result */
type Build = (sources: Sources, directory: string) => Promise<Launch>;

const programOf = (file: string) => path.join(import.meta.dirname, 'programs', file);
const recipesOf = (language: string) => new Page(`docs/guides/${language}.md`).blocks(language, 'Count gRPC calls');

const builds: Readonly<Record<LibraryName, Build>> = {
  TypeScript: (sources, directory) => bundleTypeScript(sources, directory, programOf('typescript/server.ts')),
  async Python(sources, directory) {
    const program = path.join(directory, 'server.py');
    cpSync(programOf('python/server.py'), program);
    for (const [at, code] of recipesOf('python').entries()) writeFileSync(path.join(directory, `guide-${at}.py`), code);
    return buildPython(sources, directory, programOf('python'), program);
  },
  async Go({ clients }, cwd) {
    cpSync(programOf('go'), cwd, { recursive: true });
    const main = path.join(cwd, 'main.go');
    writeFileSync(main, [readFileSync(main, 'utf8'), ...recipesOf('go')].join('\n'));
    await runOrThrow(['go', 'mod', 'edit', `-replace=quorate/client=${path.join(clients, 'go')}`], { cwd });
    await runOrThrow(['go', 'build', '-buildvcs=false', '-o', 'server'], { cwd });
    return { command: [path.join(cwd, 'server')], env: { GORACE: 'halt_on_error=1' } };
  },
  Java(sources, directory) {
    const project = path.join(directory, 'grpc-server');
    cpSync(programOf('java'), project, { recursive: true });
    writeFileSync(path.join(project, 'Counting.java'), recipesOf('java').join(''));
    return buildJava(sources, directory, project, 'GrpcServer');
  },
};

/** The variable SERVER then chooses one of the library's `grpcServers`. */
export async function buildGrpcServer(library: LibraryName, sources: Sources, directory: string): Promise<Launch> {
  const { command, env } = await builds[library](sources, directory);
  return { command, env: { ...env, SERVICES: services.join(' ') } };
}
