/**
 * The differences between Linux, macOS and Windows. No other file in src reads process.platform. The resulting limits
 * are listed in docs/operations/platforms.md.
 */
import { type ChildProcess, type SpawnOptions, spawn } from 'node:child_process';
import { constants, existsSync, statSync } from 'node:fs';
import { type FileHandle, open, rename } from 'node:fs/promises';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { errorCode } from '../thrown.js';

const isWindows = process.platform === 'win32';
const isLinux = process.platform === 'linux';

export const platform = {
  /** Windows controls access with ACLs, and reports every writable file as mode 0666. */
  hasFileModes: !isWindows,
  /** On Windows, Node.js offers only named pipes, which a directory's permissions do not protect. */
  hasUnixSockets: !isWindows,
  /** On Windows, kill() terminates a process without running its handlers, and there are no process groups to signal. */
  hasSignals: !isWindows,
  /** FlushFileBuffers needs a handle with write access, so fsync of a directory fails with EPERM on Windows. */
  canSyncDirectories: !isWindows,
  /** Windows cannot rename a symlink over another one that points to a directory. */
  canReplaceSymlinks: !isWindows,
  /** LevelDB uses fcntl() locks, but on Windows it opens its LOCK file without sharing. See openExclusively(). */
  locksByOpening: isWindows,
  /** On Linux, setpriority(2) applies to a single thread. On other systems it affects the whole process. */
  hasThreadPriorities: isLinux,
  /** Linux lists processes with their parents in /proc. */
  hasProcFs: isLinux && existsSync('/proc/self/stat'),
  /** How late a timer can fire on an idle host. Windows rounds timers up to its clock tick of 15.6 ms. */
  timerSlackMs: isWindows ? 17 : 3,
  /** glibc's malloc reads settings from the environment. Other C libraries on Linux ignore them. */
  hasMallocVariables: isLinux,
  /** A Windows console needs Node's own stream, which converts UTF-8 and escape sequences. */
  writesTerminalsAsFiles: !isWindows,
  nohupRedirectsStdin: isLinux,
  defaultEditor: isWindows ? 'notepad' : 'vi',
  urlOpener: isWindows ? 'explorer' : process.platform === 'darwin' ? 'open' : 'xdg-open',
  /** Windows Explorer exits with 1 even when it has opened the URL. */
  urlOpenerSuccessCode: isWindows ? 1 : 0,
  /** Windows Explorer splits its command line at each `=` and `,` outside double quotes. */
  urlOpenerNeedsQuotes: isWindows,
} as const;

const renameAttempts = 40;
const renameRetryMs = 50;

/**
 * Renames a file or directory. Windows rejects a rename while the target, or a file in the directory, is open. Readers
 * and virus scanners keep files open only briefly, so it is retried there for two seconds.
 */
export async function renamePath(from: string, to: string): Promise<void> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await rename(from, to);
    } catch (error) {
      if (!isWindows || attempt === renameAttempts || !['EPERM', 'EACCES', 'EBUSY'].includes(errorCode(error) ?? ''))
        throw error;
    }
    await sleep(renameRetryMs);
  }
}

/** libuv's flag for opening a file without sharing on Windows. fs.constants does not list it. */
const UV_FS_O_EXLOCK = 0x1000_0000;

/** Opens or creates a file without sharing, or returns undefined if it is in use. Requires `locksByOpening`. */
export function openExclusively(file: string): Promise<FileHandle | undefined> {
  return open(file, constants.O_RDWR | constants.O_CREAT | UV_FS_O_EXLOCK).catch((error: unknown) => {
    if (errorCode(error) === 'EBUSY') return undefined;
    throw error;
  });
}

/**
 * Like spawn(), but also starts Windows batch files such as npm.cmd, which only cmd.exe can run.
 * @throws Error if an argument cannot be passed to a batch file unchanged
 */
export function spawnProgram(file: string, args: readonly string[], options: SpawnOptions): ChildProcess {
  const batchFile = isWindows ? findBatchFile(file, options.env ?? process.env) : undefined;
  if (batchFile === undefined) return spawn(file, args, options);
  return spawnCmd([batchFile, ...args].map(quoteForCmd).join(' '), options);
}

/** Runs a shell command such as $EDITOR. The shell does not interpret the additional argument. */
export function spawnShell(command: string, argument: string, options: SpawnOptions): ChildProcess {
  if (isWindows) return spawnCmd(`${command} ${quoteForCmd(argument)}`, options);
  return spawn('/bin/sh', ['-c', `exec ${command} "$1"`, 'sh', argument], options);
}

/** On Windows, a termination signal kills the child with its descendants, and other signals are dropped. */
export function signalChild(child: ChildProcess, signal: NodeJS.Signals): void {
  if (!isWindows) child.kill(signal);
  else if (['SIGINT', 'SIGTERM', 'SIGKILL'].includes(signal)) {
    // kill() would end only cmd.exe, and leave the program that a batch file started running.
    const taskkill = spawn(systemProgram('taskkill.exe'), ['/pid', String(child.pid), '/t', '/f'], { stdio: 'ignore' });
    for (const event of ['error', 'exit']) taskkill.once(event, () => child.kill());
  }
}

/** Searches PATH as cmd.exe does. Returns undefined unless the first match is a batch file. */
function findBatchFile(file: string, env: NodeJS.ProcessEnv): string | undefined {
  // A copy of process.env is case-sensitive, and the variable is usually spelled "Path".
  const searchPath = Object.entries(env).find(([name]) => name.toUpperCase() === 'PATH')?.[1] ?? '';
  const directories = /[/\\]/.test(file) ? [''] : ['', ...searchPath.replaceAll('"', '').split(path.delimiter)];
  const extensions = /\.(?:com|exe|bat|cmd)$/i.test(file) ? [''] : ['.com', '.exe', '.bat', '.cmd'];
  const found = directories
    .flatMap((directory) => extensions.map((extension) => path.resolve(directory, file + extension)))
    .find(isFile);
  return found !== undefined && /\.(?:bat|cmd)$/i.test(found) ? found : undefined;
}

function isFile(file: string): boolean {
  try {
    return statSync(file).isFile();
  } catch {
    return false;
  }
}

function spawnCmd(line: string, options: SpawnOptions): ChildProcess {
  const args = ['/d', '/v:off', '/s', '/c', `"${line}"`];
  return spawn(systemProgram('cmd.exe'), args, { ...options, windowsVerbatimArguments: true });
}

/** Inside double quotes, cmd.exe interprets only the characters that are rejected here. */
function quoteForCmd(argument: string): string {
  if (/["%\r\n]/.test(argument))
    throw new Error('cmd.exe would interpret the ", % or line break in an argument; run the .exe file directly');
  // A backslash before the closing quote would escape it.
  return `"${argument.replace(/\\+$/, '$&$&')}"`;
}

function systemProgram(name: string): string {
  return path.join(process.env.SystemRoot ?? 'C:\\Windows', 'System32', name);
}
