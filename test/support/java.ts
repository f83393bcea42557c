/** Builds and runs the Maven projects of the verify tasks. */
import type { ChildProcess } from 'node:child_process';
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { downloadVariables } from '../../tools/download-variables.mjs';
import { type Build, buildOnce, directoryOf } from './cached-build.js';
import { Programs } from './programs.js';
import { missingTool, runTool } from './tool.js';
import { until } from './until.js';

export type Properties = Readonly<Record<string, string | number | boolean>>;

/** JVM flags that favor startup time over throughput. */
export const quickStart = [
  '-XX:TieredStopAtLevel=1',
  '-XX:+UseSerialGC',
  '-XX:+UnlockDiagnosticVMOptions',
  '-XX:-BytecodeVerificationRemote',
];
export const lightJvm = [...quickStart, '-Xmx256m'];
const startMs = 300_000;

export const missingJava = missingTool('mvn', 'maven');
if (missingJava) console.warn(missingJava);

const listJars = ['dependency:build-classpath', '-Dmdep.outputFile=classpath'];

/** Returns the build that compiles a project, and the one that lists its jars. Without overrides, one does both. */
function buildsOf(project: string, overrides: readonly string[]): [classes: Build, jars: Build] {
  const classes = { project, inputs: ['pom.xml', 'src'], settings: ['compile', ...listJars] };
  const jars = { project, inputs: ['pom.xml'], settings: [...listJars, ...overrides] };
  return [classes, overrides.length > 0 ? jars : classes];
}

const jarsIn = (directory: string) => readFileSync(path.join(directory, 'classpath'), 'utf8').split(path.delimiter);

/**
 * Builds a project unless it is cached.
 * @param overrides Maven properties, as `-Dname=value`, that select other dependencies for run time
 */
export async function buildProject(project: string, ...overrides: string[]): Promise<void> {
  for (const build of new Set(buildsOf(project, overrides))) await runMaven(build);
}

/** Returns the jars that a project's main sources need, without compiling them. */
export async function dependenciesOf(project: string, scope: 'compile' | 'runtime' = 'compile'): Promise<string[]> {
  const build = { project, inputs: ['pom.xml'], settings: [...listJars, `-DincludeScope=${scope}`] };
  await runMaven(build);
  return jarsIn(directoryOf(build));
}

async function runMaven(build: Build): Promise<void> {
  const cached = directoryOf(build);
  // The jars are in Maven's repository, which may have been deleted.
  if (existsSync(cached) && !jarsIn(cached).every(existsSync)) rmSync(cached, { recursive: true, force: true });
  await buildOnce(build, async (directory) => {
    const environment = { MAVEN_OPTS: lightJvm.join(' '), ...process.env, ...downloadVariables() };
    const { code, output } = await runTool('mvn', ['-q', '-B', '-f', directory, ...build.settings], environment);
    if (code !== 0) throw new Error(output);
  });
}

/** Returns the class path that `buildProject()` has built with the same arguments. */
export function classpathOf(project: string, ...overrides: string[]): string {
  const [classes, jars] = buildsOf(project, overrides);
  return [path.join(directoryOf(classes), 'target', 'classes'), ...jarsIn(directoryOf(jars))].join(path.delimiter);
}

export class JavaPrograms extends Programs {
  private runs = 0;

  /** @param directory holds argument files, which keep passwords off the command line */
  constructor(private readonly directory: string) {
    super();
  }

  async untilUp(program: ChildProcess, isUp: () => boolean | Promise<boolean>): Promise<void> {
    await until('Java has started', () => program.exitCode !== null || isUp(), startMs, 200);
    if (program.exitCode !== null) throw new Error(this.output);
  }

  run(project: string, main: string, properties: Properties): ChildProcess {
    const file = path.join(this.directory, `${main}-${++this.runs}`);
    writeFileSync(
      file,
      Object.entries(properties)
        .map(([name, value]) => `-D${name}=${value}\n`)
        .join(''),
    );
    return this.start('java', [
      ...lightJvm,
      `-Djava.io.tmpdir=${this.directory}`,
      `@${file}`,
      '-cp',
      classpathOf(project),
      main,
    ]);
  }
}
