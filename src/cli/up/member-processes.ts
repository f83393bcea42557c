/** Supervises the member processes of `quorate up`: starts and stops them together, and reports exits. */

import { within } from '../../base/async/timers.js';
import { ExitCode } from '../../base/errors.js';
import { heapPerMember } from '../../base/system/memory.js';
import type { ReadyResponse } from '../../base/system/parent-channel.js';
import { platform } from '../../base/system/platform.js';
import type { Settings } from '../../member/settings/settings.js';
import type { Terminal } from '../../terminal/terminal.js';
import { type Exit, MemberProcess, memberCommandLine } from '../../testing/member-process.js';
import { errorMessageOf } from '../../testing/output.js';
import { prefixOf, prettyPrinter } from './output.js';

export class MemberProcesses {
  /** Resolves when all members have exited, or when one fails to start for a reason that the operator must fix. */
  readonly finished: Promise<void>;
  private readonly members: readonly MemberProcess[];
  private firstFailure: Exit | undefined;
  private stopping = false;
  private wasReady = false;

  constructor(
    settings: Settings,
    private readonly terminal: Terminal,
  ) {
    const translate =
      terminal.interactive && settings.log.format === 'auto' ? prettyPrinter(terminal.colours) : (line: string) => line;
    const names = settings.members.map((member) => member.name);
    const heap = heapPerMember(names.length);
    this.members = names.map((name, position) => {
      const prefix = prefixOf(names, position, terminal.colours);
      const onLine = (line: string) => {
        // During shutdown, members log that they are losing each other. A terminal shows only errors; log files get
        // all.
        if (this.stopping && terminal.interactive && errorMessageOf(line) === undefined) return;
        for (const shown of translate(line).split('\n')) terminal.write(`${prefix}${shown}\n`);
      };
      const command = memberCommandLine(name, settings.file, heap, nodeOptions());
      const member = new MemberProcess(name, command, { supervised: true, onLine });
      terminal.write(`${prefix}started as process ${member.pid ?? 'unknown'}\n`);
      return member;
    });
    this.finished = new Promise((resolve) => {
      for (const member of this.members) {
        void member.exited.then((exit) => {
          this.onExit(exit);
          if (this.running === 0 || (!this.wasReady && cannotStart(exit))) resolve();
        });
      }
    });
  }

  get running(): number {
    return this.members.filter((member) => member.alive).length;
  }

  poll(): (ReadyResponse | undefined)[] {
    return this.members.map((member) => member.poll());
  }

  /** The exit to report as the cause: the first with an error message, or else the first of all. */
  get failure(): Exit | undefined {
    return this.firstFailure;
  }

  /** Marks startup as complete. From then on, one member's exit no longer stops the others. */
  markReady(): void {
    this.wasReady = true;
  }

  /** Sends SIGTERM to all members, then SIGKILL to any that are still running after `graceMs`. */
  async stop(graceMs: number): Promise<void> {
    this.stopping = true;
    for (const member of this.members) {
      member.signal('SIGTERM');
      // A paused process handles no signal.
      if (platform.hasSignals) member.signal('SIGCONT');
    }
    const gone = Promise.all(this.members.map((member) => member.exited));
    await within(gone, graceMs);
    for (const member of this.members) {
      if (!member.alive) continue;
      this.terminal.writeError(`${member.name} did not stop within ${graceMs / 1000} s; killing it`);
      member.signal('SIGKILL');
    }
    await gone;
  }

  private onExit(exit: Exit): void {
    if (this.stopping) return;
    if (this.firstFailure?.errorMessage === undefined && (exit.errorMessage !== undefined || !this.firstFailure))
      this.firstFailure = exit;
    const left = this.running;
    const rest = left === 0 ? 'no members are running' : `${left} of ${this.members.length} members are still running`;
    this.terminal.writeError(`${exit.name} has stopped (${exit.how}); ${rest}`);
  }
}

/** Returns the Node.js options of this process that members should inherit, such as --max-old-space-size. */
function nodeOptions(): string[] {
  return process.execArgv.filter((option) => !option.startsWith('--inspect'));
}

/** Settings and port errors stop the whole cluster. If one member has corrupt data, the others can still run. */
function cannotStart(exit: Exit): boolean {
  return exit.code === ExitCode.SETTINGS || exit.code === ExitCode.PORT;
}
