/**
 * Ties a command to the npm process that runs it. npm runs scripts and npx commands with `sh -c`, and forwards SIGTERM
 * only to that shell, which dies without passing it on. SIGKILL ends npm alone.
 */
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { platform } from './platform.js';
import { isRunning, parentOf } from './process-tree.js';

const pollMs = 200;
const shell = /^\S*sh -c /;

/**
 * Calls the listener when npm or its shell has exited, if npm is running this process in the foreground. Returns a
 * function that stops watching.
 */
export function onNpmExit(listener: () => void): () => void {
  const wrappers = npmWrappers();
  if (wrappers.length === 0) return () => {};
  let isGone = false;
  const timer = setInterval(() => {
    // Wait for one more poll, so that a signal that ended npm and reached this process too is handled first.
    if (isGone) {
      clearInterval(timer);
      listener();
    } else isGone = process.ppid !== wrappers[0] || !wrappers.every(isRunning);
  }, pollMs).unref();
  return () => clearInterval(timer);
}

/**
 * Returns the ancestors up to the outermost npm, if only npm and its waiting shells lie between. npm's variables alone
 * prove nothing, because every descendant of a script inherits them.
 */
function npmWrappers(): number[] {
  /** The script that started the ancestors seen so far, if it is known. */
  let script = process.env.npm_lifecycle_script;
  if (script === undefined || !platform.hasSignals) return [];
  const ancestors: number[] = [];
  let count = 0;
  for (let pid = process.ppid; pid > 0; ) {
    const { parent = 0, command = '' } = describe(pid) ?? {};
    ancestors.push(pid);
    // npm sets its process title to a text such as "npm run demo".
    if (command.startsWith('npm ')) {
      // bash and BusyBox replace themselves with their last command, so after `a & npm run b`, the parent of a is an
      // npm that did not start it. That npm was then started by the same script.
      const outerScript = scriptOf(pid);
      if (script === undefined || script === outerScript || mayDetach(script)) break;
      count = ancestors.length;
      script = outerScript;
    } else {
      const text = command.replace(shell, '');
      if (text === command || mayDetach(text)) break;
      script ??= text;
    }
    pid = parent;
  }
  return ancestors.slice(0, count);
}

/** Returns true if a shell script may start a program that is meant to outlive it. A sourced file may do so too. */
export function mayDetach(script: string): boolean {
  // An apostrophe that is escaped or in double quotes opens no string.
  const commands = script.replace(/(\\.|"(?:\\.|[^"\\])*")|'[^']*'|[<>]&/g, '$1').split(/&&|[;|(\n]/);
  return commands.some((command) => /&|\b(?:nohup|setsid)\s|^\s*(?:\.|source)\s/.test(command));
}

/** Returns the npm script that a process was started by. Returns undefined if there is none, or it cannot be read. */
function scriptOf(pid: number): string | undefined {
  const prefix = 'npm_lifecycle_script=';
  try {
    const variables = platform.hasProcFs ? readFileSync(`/proc/${pid}/environ`, 'utf8').split('\0') : [];
    return variables.find((variable) => variable.startsWith(prefix))?.slice(prefix.length);
  } catch {
    return undefined;
  }
}

function describe(pid: number): { parent: number | undefined; command: string | undefined } | undefined {
  try {
    if (platform.hasProcFs)
      return { parent: parentOf(pid), command: readFileSync(`/proc/${pid}/cmdline`, 'utf8').replaceAll('\0', ' ') };
    const row = execFileSync('ps', ['-ww', '-o', 'ppid=', '-o', 'args=', '-p', String(pid)], { stdio: 'pipe' });
    const [, parent = 0, command] = /^\s*(\d+) +(.*)/s.exec(row.toString()) ?? [];
    return { parent: Number(parent), command };
  } catch {
    // The process has exited, or is hidden from this one.
    return undefined;
  }
}
