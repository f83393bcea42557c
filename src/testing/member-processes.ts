/** The processes of one cluster, by member name. None of them outlives this process. */
import { createWriteStream } from 'node:fs';
import { killOnExit } from '../base/system/leftovers.js';
import { MemberProcess, type ProcessOptions } from './member-process.js';

const keptCharacters = 65_536;

export interface StartOptions extends Omit<ProcessOptions, 'onLine'> {
  /** Also appends the output to this file. */
  readonly logFile?: string;
}

export class MemberProcesses {
  private readonly latest = new Map<string, MemberProcess>();
  /** Includes a process whose name was reused while it was running. */
  private readonly running = new Set<MemberProcess>();
  private readonly outputs = new Map<string, string>();

  start(name: string, command: readonly string[], { logFile, ...options }: StartOptions = {}): MemberProcess {
    const log = logFile === undefined ? undefined : createWriteStream(logFile, { flags: 'a' });
    log?.on('error', (error) => this.record(name, `cannot write the log file: ${error.message}`));
    const onLine = (line: string) => {
      this.record(name, line);
      log?.write(`${line}\n`);
    };
    const member = new MemberProcess(name, command, { ...options, onLine });
    killOnExit(member.child);
    this.latest.set(name, member);
    this.running.add(member);
    void member.exited.then(({ errorMessage }) => {
      if (member.pid === undefined) onLine(`error: ${errorMessage}`);
      this.running.delete(member);
      log?.end();
    });
    return member;
  }

  /** The names of all members that were ever started. */
  get names(): string[] {
    return [...this.latest.keys()];
  }

  /** Returns a member's latest process, which may have exited. */
  get(name: string): MemberProcess {
    const member = this.latest.get(name);
    if (!member) throw new Error(`no member named ${name} was started; the members are ${this.names.join(', ')}`);
    return member;
  }

  isRunning(name: string): boolean {
    return this.latest.get(name)?.alive ?? false;
  }

  pid(name: string): number {
    const { pid } = this.get(name);
    if (pid === undefined) throw new Error(`${name} could not be started:\n${this.output(name)}`);
    return pid;
  }

  /** Returns the end of a member's output, across restarts. Without a name, returns that of all members. */
  output(name?: string): string {
    if (name === undefined) return this.names.map((each) => this.output(each)).join('');
    return (this.outputs.get(name) ?? '').slice(-keptCharacters);
  }

  /** Sends a signal and waits for the exit. Returns null if the member was killed or never started. */
  async stop(name: string, signal: NodeJS.Signals): Promise<number | null> {
    const member = this.latest.get(name);
    member?.signal(signal);
    return (await member?.exited)?.code ?? null;
  }

  async killAll(): Promise<void> {
    for (const member of this.running) member.signal('SIGKILL');
    await Promise.all([...this.running].map(({ exited }) => exited));
  }

  private record(name: string, line: string): void {
    const text = `${this.outputs.get(name) ?? ''}${line}\n`;
    this.outputs.set(name, text.length > 2 * keptCharacters ? text.slice(-keptCharacters) : text);
  }
}
