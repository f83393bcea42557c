/** Builds and runs the Maven projects of the verify tasks. */
import type { ChildProcess } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { Programs } from './programs.js';
import { missingTool, runTool } from './tool.js';
import { until } from './until.js';

export type Properties = Readonly<Record<string, string | number | boolean>>;

export const lightJvm = ['-XX:TieredStopAtLevel=1', '-XX:+UseSerialGC', '-Xmx256m'];
const startMs = 300_000;

export const missingJava = missingTool('mvn', 'maven');
if (missingJava) console.warn(missingJava);

export async function buildProject(project: string): Promise<void> {
  const args = [
    '-q',
    '-B',
    '-f',
    project,
    'compile',
    'dependency:build-classpath',
    '-Dmdep.outputFile=target/classpath',
  ];
  const { code, output } = await runTool('mvn', args, { MAVEN_OPTS: lightJvm.join(' '), ...process.env });
  if (code !== 0) throw new Error(output);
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
    const classes = [
      path.join(project, 'target/classes'),
      readFileSync(path.join(project, 'target/classpath'), 'utf8'),
    ];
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
      classes.join(path.delimiter),
      main,
    ]);
  }
}
