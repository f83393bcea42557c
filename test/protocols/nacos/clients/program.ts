/** One process that uses a Nacos SDK. */

import type { ChildProcess } from 'node:child_process';
import { mkdirSync, readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { collect, launch } from '../../../compat/processes.js';
import type { Properties } from '../../../support/java.js';
import type { Toolchain } from './toolchains.js';

export interface ProgramOptions {
  /** A directory that does not exist yet. */
  readonly home: string;
  readonly env?: NodeJS.ProcessEnv;
  readonly properties?: Properties;
}

export class Program {
  readonly child: ChildProcess;
  private readonly home: string;
  private readonly streams: readonly (() => string)[];

  constructor(toolchain: Toolchain, { home, env, properties = {} }: ProgramOptions) {
    this.home = home;
    mkdirSync(home, { recursive: true });
    // Do not inherit proxy settings or cloud credentials, which would send requests to other hosts.
    this.child = launch(toolchain.command(home, properties), {
      cwd: home,
      env: { PATH: process.env.PATH, HOME: home, ...env },
    });
    this.streams = [collect(this.child.stdout), collect(this.child.stderr)];
  }

  /** Returns the end of the program's output, and of each log file that its SDK wrote. */
  log(): string {
    const files = readdirSync(this.home, { recursive: true, encoding: 'utf8' }).filter((name) => name.endsWith('.log'));
    const texts = [
      ...this.streams.map((text) => text()),
      ...files.map((name) => readFileSync(path.join(this.home, name), 'utf8')),
    ];
    return [`--- ${path.basename(this.home)}`, ...texts.map((text) => text.slice(-4_000))].join('\n');
  }
}
