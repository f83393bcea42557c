import { Argument, type Command, InvalidArgumentError, Option } from 'commander';
import { afterUnref } from '../../base/async/timers.js';
import { QuorateError } from '../../base/errors.js';
import { limits } from '../../base/limits.js';
import { formatDuration } from '../../base/text/duration.js';
import type { Lock } from '../../client/index.js';
import { QuorateClient } from '../../client/quorate-client.js';
import { killAfterMs, Program, shellExitCode } from '../../programs/run/program.js';
import { aborted, Signals } from '../../programs/run/signals.js';
import { callCommand, callSettings, eventText } from '../../terminal/call.js';
import { openConnection } from '../../terminal/connect/connect.js';
import { CommandError, CommandExit, ProgramExit } from '../../terminal/exit-codes.js';
import { duration } from '../../terminal/parse.js';
import { announceCluster } from '../../terminal/session.js';
import type { Terminal } from '../../terminal/terminal.js';

interface Options {
  readonly ttl?: number;
  readonly wait?: number | false;
}

/** A shorter wait is not worth a line in a cron job's mail. */
const quietMs = 1_000;

export function lockCommand(terminal: Terminal): Command {
  return callCommand('lock', 'run a program while holding a lock')
    .addArgument(new Argument('<name>', 'name of the lock, such as prod/cron'))
    .addArgument(new Argument('<program...>', 'the program and its arguments'))
    .option('--ttl <duration>', 'how long the lock outlives a crash of this command (default: 15s)', lockTtl)
    .addOption(new Option('--wait <duration>', 'the longest wait for the lock (default: no limit)').argParser(duration))
    .option('--no-wait', 'run the program only if the lock is free')
    .addHelpText(
      'after',
      `
The program receives the fencing token in QUORATE_LOCK_TOKEN, and the signals that this command receives. The lock
is released once the program and its child processes have ended, and the exit code is the program's. If someone
else holds the lock for longer than --wait, the exit code is 4.

If the lock is lost or cannot be renewed, the program receives SIGTERM, and SIGKILL when the TTL is over. The exit
code is then 1. If this command is killed, so is the program. If it is suspended, the program keeps running, and
only the token protects its writes.

With authentication enabled, this command requires "key readwrite NAME/*". See docs/guides/locks.md.

Examples:
  quorate lock prod/migrations -- ./migrate --all
  quorate lock prod/cron --no-wait -- ./report`,
    )
    .action((name: string, line: string[], options: Options, self: Command) =>
      runLocked(name, line, options, self, terminal),
    );
}

function lockTtl(text: string): number {
  const ms = duration(text);
  const { minTtlMs, maxTtlMs } = limits;
  if (ms >= minTtlMs && ms <= maxTtlMs) return ms;
  throw new InvalidArgumentError(
    `Expected a duration from ${formatDuration(minTtlMs)} to ${formatDuration(maxTtlMs)}.`,
  );
}

async function runLocked(name: string, line: string[], options: Options, self: Command, terminal: Terminal) {
  const [file = '', ...arguments_] = line;
  const settings = callSettings(self, terminal);
  const { format } = settings;
  const report = (event: 'waiting' | 'lost', text: string) =>
    terminal.writeError(format ? eventText(format, { event, lock: name, text }) : text);
  const client = new QuorateClient(openConnection({ ...settings, consumer: false }));
  void announceCluster(client, settings, terminal);
  let program: Program | undefined;
  const signals = new Signals((signal) => program?.signal(signal));
  try {
    const stopNotice = afterUnref(quietMs, () => report('waiting', `waiting for lock ${name}`));
    const lock = await acquire(client, name, options, signals).finally(stopNotice);
    const environment = { ...terminal.environment, QUORATE_LOCK_TOKEN: String(lock.token) };
    program = new Program(file, arguments_, environment, killAfterMs);
    // The lock would otherwise pass to the next holder while the program still runs.
    program.killOnExit();
    void aborted(signals.ended).then(() => signals.handOver());
    throw new ProgramExit(await supervise(program, lock, () => report('lost', `lost lock ${name}; stopping ${file}`)));
  } finally {
    signals.close();
    await client.close();
  }
}

async function acquire(client: QuorateClient, name: string, { ttl, wait }: Options, signals: Signals): Promise<Lock> {
  try {
    return await client.lock(name, { ttlMs: ttl, timeoutMs: wait === false ? 0 : wait, signal: signals.ended });
  } catch (error) {
    if (signals.ended.aborted) throw new ProgramExit(shellExitCode(null, signals.terminationSignal ?? null));
    const isHeld = error instanceof QuorateError && error.metadata.held !== undefined;
    throw isHeld ? new CommandError(error.message, CommandExit.PRECONDITION) : error;
  }
}

/**
 * Returns the program's exit code once all its processes have ended.
 * @throws QuorateError LOCK_LOST, even if the program has handled SIGTERM and exited with 0
 */
async function supervise(program: Program, lock: Lock, onLost: () => void): Promise<number> {
  const stop = (): void => {
    void program.stop(Math.max(0, lock.expiresAt - performance.now()));
    onLost();
  };
  const { signal } = lock;
  if (signal.aborted) stop();
  signal.addEventListener('abort', stop);
  try {
    const code = await program.exited;
    await program.stop();
    // The getter reads the clock, in case this process has just been resumed.
    lock.signal.throwIfAborted();
    return code;
  } finally {
    signal.removeEventListener('abort', stop);
  }
}
