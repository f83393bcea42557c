/** Runs the steps of a pipeline, and leaves their logs, results and times in a directory for report.mjs. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, mkdirSync, openSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';

export class Steps {
  /** The steps that must leave a report with their counts, and the variables that each was given. */
  counted = new Map();
  /** The wall time of each step, in seconds. */
  durations = {};

  constructor(directory) {
    this.directory = directory;
    rmSync(directory, { recursive: true, force: true });
    mkdirSync(directory, { recursive: true });
  }

  fileOf(step, extension) {
    return path.join(this.directory, `${step}.${extension}`);
  }

  /**
   * Returns whether the command succeeded.
   * @param isLive prints the output as it comes. Otherwise it waits for the end, so that concurrent steps do not mix.
   */
  async run(name, command, { isLive = false, env = {} } = {}) {
    const started = performance.now();
    const log = isLive ? 'inherit' : openSync(this.fileOf(name, 'log'), 'w');
    const options = { stdio: ['ignore', log, log], env: { ...process.env, ...env } };
    const child = spawn(path.join(import.meta.dirname, 'timed'), [this.fileOf(name, 'times'), ...command], options);
    const [code] = await once(child, 'exit').catch((error) => [console.error(`${name}: ${error.message}`)]);
    if (code !== 0) writeFileSync(this.fileOf(name, 'failed'), '');
    this.durations[name] = (performance.now() - started) / 1000;
    if (!isLive) {
      closeSync(log);
      console.log(`\n== ${name}\n${readFileSync(this.fileOf(name, 'log'), 'utf8')}`);
    }
    return code === 0;
  }

  /** Runs a command that ends in Vitest's options. */
  test(name, command, { env = {}, ...options } = {}) {
    this.counted.set(name, env);
    const reporters = ['default', 'json', path.join(import.meta.dirname, 'uncaught-errors.mjs')];
    const words = [...reporters.map((each) => `--reporter=${each}`), `--outputFile.json=${this.fileOf(name, 'json')}`];
    const files = { QUORATE_CPU_FILE: this.fileOf(name, 'cpu'), QUORATE_ERRORS_FILE: this.fileOf(name, 'errors') };
    return this.run(name, [...command, ...words], { ...options, env: { ...env, ...files } });
  }

  /** Runs a command that writes its own counts to the file after `--report`. */
  count(name, command, options) {
    this.counted.set(name, {});
    return this.run(name, [...command, '--report', this.fileOf(name, 'json')], options);
  }
}
