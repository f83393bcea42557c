/** Builds programs of one file each against a version of the Python, Go or Java library. */
import { createHash } from 'node:crypto';
import { cpSync, existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { present } from '../../src/base/assert.js';
import { cache } from './built-release.js';
import { runOrThrow } from './processes.js';

export interface Program {
  readonly command: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
}

interface Language {
  /** The commands that it needs, with their Debian packages. */
  readonly tools: Readonly<Record<string, string>>;
  /** Its programs in programs/libraries. */
  readonly programs: readonly string[];
  /** Its program in programs/caches. */
  readonly caches: string;
  /**
   * Builds all programs together, so that the library is compiled once. Returns the program for each source file.
   * @param directory an empty directory for the result
   */
  build(library: string, directory: string, sources: readonly string[]): Promise<(source: string) => Program>;
}

/** These options make a short-lived JVM cheaper. */
const lightJvm = ['-XX:TieredStopAtLevel=1', '-XX:+UseSerialGC'];

/** By the name of the library's directory in `clients`. */
export const languages: Readonly<Record<string, Language>> = {
  python: {
    programs: ['surface.py', 'lifecycle.py', 'rpcs.py'],
    caches: 'caches.py',
    tools: { python3: 'python3' },
    build: async (library) => (source) => ({
      command: ['python3', '-B', source],
      env: { PYTHONPATH: path.join(library, 'src') },
    }),
  },
  go: {
    programs: ['surface.go', 'lifecycle.go', 'rpcs.go'],
    caches: 'caches.go',
    tools: { go: 'golang from backports, or run .ci/install-go' },
    async build(library, cwd, sources) {
      const nameOf = (source: string) => path.basename(source, '.go');
      for (const source of sources) cpSync(source, path.join(cwd, nameOf(source), 'main.go'));
      const dependency = `require quorate/client v0.0.0\nreplace quorate/client => ${JSON.stringify(library)}`;
      writeFileSync(path.join(cwd, 'go.mod'), `module surface\ngo 1.23\n${dependency}\n`);
      await runOrThrow(['go', 'build', '-mod=mod', '-buildvcs=false', '-o', 'bin/', './...'], { cwd });
      return (source) => ({ command: [path.join(cwd, 'bin', nameOf(source))] });
    },
  },
  java: {
    programs: ['Surface.java', 'Lifecycle.java', 'Containers.java', 'Rpcs.java'],
    caches: 'Caches.java',
    tools: { javac: 'default-jdk-headless', mvn: 'maven' },
    async build(library, directory, sources) {
      const root = path.join(library, 'src/main/java');
      const classes = readdirSync(root, { recursive: true, encoding: 'utf8' })
        .filter((file) => file.endsWith('.java') && file !== 'module-info.java')
        .map((file) => path.join(root, file));
      const classpath = ['-cp', [directory, ...(await jarsOf(library, directory))].join(path.delimiter)];
      const options = [...lightJvm.map((option) => `-J${option}`), '-encoding', 'UTF-8', '--release', '17'];
      await runOrThrow(['javac', ...options, ...classpath, '-d', directory, ...classes, ...sources]);
      return (source) => ({ command: ['java', ...lightJvm, ...classpath, path.basename(source, '.java')] });
    },
  },
};

/** @param directory an empty directory for the result */
export async function buildProgram(name: string, library: string, directory: string, source: string): Promise<Program> {
  const programOf = await present(languages[name], `the language ${name}`).build(library, directory, [source]);
  return programOf(source);
}

/** Returns the library's dependencies. Maven is slow to start, so it runs only for a pom.xml that it has not seen. */
async function jarsOf(library: string, cwd: string): Promise<string[]> {
  const pom = readFileSync(path.join(library, 'pom.xml'), 'utf8');
  if (!pom.includes('<dependency>')) return [];
  const read = (file: string) => readFileSync(file, 'utf8').split(path.delimiter).filter(Boolean);
  const known = path.join(cache, `classpath-${createHash('sha256').update(pom).digest('hex')}`);
  const jars = existsSync(known) ? read(known) : [];
  if (jars.length > 0 && jars.every((jar) => existsSync(jar))) return jars;

  writeFileSync(path.join(cwd, 'pom.xml'), pom);
  const goal = ['dependency:build-classpath', '-DincludeScope=compile', '-Dmdep.outputFile=classpath'];
  const env = { MAVEN_OPTS: process.env.MAVEN_OPTS ?? lightJvm.join(' ') };
  await runOrThrow(['mvn', '-q', '-B', ...goal], { cwd, env });
  mkdirSync(cache, { recursive: true });
  cpSync(path.join(cwd, 'classpath'), known);
  return read(path.join(cwd, 'classpath'));
}
