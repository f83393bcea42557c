/** Runs a lane, which is a sequence of command lines with its own directory. */

import { mkdirSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { reportRepeat } from '../../support/repeats.js';
import { untilSucceeds } from '../../support/until.js';
import { messageOf } from '../checks.js';
import { collect, hasEnded, launch, type Ran, run, stop } from '../processes.js';
import { type CommandLine, wordsOf } from './command-line.js';
import { promisedOutput } from './output.js';

/**
 * The exit code for an unavailable cluster. It is retried, because a busy host can cause it, unless the command targets
 * the unused port.
 */
const unavailable = 5;
const attempts = 4;
/** A port on which nothing listens. */
const unusedPort = '23999';

/** A program for `quorate run` that prints its environment and exits with the given code. */
const serverProgram = `import { createServer } from 'node:net';
const { PORT, QUORATE_ENDPOINTS, QUORATE_INSTANCE } = process.env;
const server = createServer((socket) => socket.end());
server.listen(Number(PORT), '127.0.0.1', () => setTimeout(() => { console.log(QUORATE_INSTANCE, QUORATE_ENDPOINTS, Number(PORT) > 0); process.exit(Number(process.argv[2])); }, 3_000));
`;

export interface Played {
  readonly line: string;
  readonly code: number | null;
  /** The part of the output that is covered by the compatibility policy. */
  readonly output: unknown;
  /** The end of the output, for failure reports. */
  readonly said: string;
}

export class Lane {
  readonly played: Played[] = [];

  private constructor(
    private readonly command: readonly string[],
    private readonly directory: string,
    private readonly cwd: string,
    /** The addresses that replace placeholder words in the command lines. */
    private readonly addresses: Readonly<Record<string, string>>,
  ) {}

  /** @param port the client port of the single-member cluster configured in the lane's directory */
  static prepare(
    command: readonly string[],
    directory: string,
    port: number,
    addresses: Readonly<Record<string, string>>,
  ): Lane {
    const elsewhere = path.join(directory, 'nowhere');
    mkdirSync(elsewhere, { recursive: true });
    const members = [{ name: 'r1', client: `127.0.0.1:${port}`, peer: `127.0.0.1:${port + 1}` }];
    const files = {
      'cluster.yml': JSON.stringify({ cluster: 'restored-cluster', members }),
      'wrong.yml': 'cluster: x\nmembers: 3\n',
      'value.txt': 'a value\nof two lines',
      'export.jsonl': '{"document":"cli-lines/exported","value":"x"}\n',
      'server.mjs': serverProgram,
    };
    for (const [name, text] of Object.entries(files)) writeFileSync(path.join(directory, name), text);
    // Only the snapshot lane runs in a directory with a settings file.
    const cwd = path.basename(directory) === 'snapshot' ? directory : elsewhere;
    return new Lane(command, directory, cwd, addresses);
  }

  /** @param atOnce the number of lines to run concurrently */
  async play(lines: readonly (string | CommandLine)[], atOnce: number): Promise<void> {
    const left = [...lines];
    const worker = async () => {
      for (let next = left.shift(); next !== undefined; next = left.shift()) await this.step(next);
    };
    await Promise.all(Array.from({ length: atOnce }, worker));
  }

  private async step(given: string | CommandLine): Promise<void> {
    const command = typeof given === 'string' ? { line: given } : given;
    const { line } = command;
    const once = () => (command.stopAfter === undefined ? this.runToCompletion(command) : this.follow(command));
    let ran = await once();
    const canWait = !line.includes(unusedPort) && !command.meanwhile;
    for (let i = 1; i < attempts && canWait && isUnavailable(ran); i++) {
      reportRepeat(`quorate ${line}`, ran.errors);
      await this.waitForLeader();
      ran = await once();
    }
    const output = promisedOutput(ran.output, command, this.directory);
    const said = (ran.errors || ran.output).trim().slice(-200);
    this.played.push({ line, code: ran.code, output, said });
  }

  private async waitForLeader(): Promise<void> {
    const status = [...this.command, 'status', '--json', '--endpoints', this.addresses.E ?? ''];
    await untilSucceeds('the cluster has a leader', async () => (await run(status)).code === 0);
  }

  private commandOf({ line, force, env = {}, cluster = 'E' }: CommandLine) {
    const addresses: Readonly<Record<string, string | undefined>> = { ...this.addresses, E: this.addresses[cluster] };
    const filled = (word: string) => addresses[word] ?? word.replace(/^D\//, `${this.directory}/`);
    const variables = Object.entries(env).map(([name, value]) => [name, filled(value)]);
    return {
      command: [...this.command, ...wordsOf(line).map(filled), ...(force ? ['--force'] : [])],
      env: { ...process.env, ...Object.fromEntries(variables) },
    };
  }

  private runToCompletion(line: CommandLine): Promise<Ran> {
    const { command, env } = this.commandOf(line);
    return run(command, { cwd: this.cwd, env, input: line.input ?? '' });
  }

  /** Runs a command that continues until it is stopped. */
  private async follow(line: CommandLine): Promise<Ran> {
    const { stopAfter = 0, only = /^/, ready, meanwhile = [] } = line;
    const { command, env } = this.commandOf(line);
    const child = launch(command, { cwd: this.cwd, env, stdio: ['ignore', 'pipe', 'pipe'] });
    const output = collect(child.stdout);
    const errors = collect(child.stderr);
    const whole = () =>
      output()
        .split('\n')
        .slice(0, -1)
        .filter((each) => only.test(each));
    const begun = () => (ready ? ready.test(output() + errors()) : whole().length > 0);
    let late = '';
    try {
      await untilSucceeds('the command prints something', () => hasEnded(child) || begun());
      for (const each of meanwhile) await this.step(each);
      await untilSucceeds(`it prints ${stopAfter} lines`, () => hasEnded(child) || whole().length >= stopAfter);
    } catch (error) {
      late = messageOf(error);
    }
    const code = await stop(child, 'SIGINT');
    const kept = stopAfter > 0 ? `${whole().slice(0, stopAfter).join('\n')}\n` : output();
    return { code, output: kept, errors: errors() + late };
  }
}

function isUnavailable({ code, output }: Ran): boolean {
  return code === unavailable || output.includes('"reachable":false');
}
