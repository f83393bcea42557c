/** Runs the user's check and reload commands. Neither a document's name nor its content becomes part of a command. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { Socket } from 'node:net';
import { timeoutSignal, within } from '../../base/async/timers.js';
import { ProcessTree } from '../../base/system/process-tree.js';
import { formatDuration } from '../../base/text/duration.js';
import type { Documents } from '../../client/binding/document-tree.js';
import { Rejection } from './rejection.js';

export interface Hook {
  readonly name: 'check' | 'reload';
  readonly command: string;
  readonly timeoutMs: number;
  readonly environment: NodeJS.ProcessEnv;
}

const directoryVariable = 'QUORATE_SYNC_DIR';
const maxOutputLength = 16_384;
const maxLoggedLength = 1_000;
const maxReportedLength = 200;
/** How long to wait for output after the command exits. A daemon that it started may keep the pipes open forever. */
const outputGraceMs = 200;

/**
 * @param directory the value of `{}`
 * @param documents the documents in the directory, whose secrets must not leak through the output
 * @throws Rejection if the command fails or times out
 */
export async function runHook(hook: Hook, directory: string, documents: Documents, stop?: AbortSignal): Promise<void> {
  stop?.throwIfAborted();
  const child = spawn('/bin/sh', ['-c', withDirectory(hook.command)], {
    env: { ...hook.environment, [directoryVariable]: directory },
    stdio: ['ignore', 'pipe', 'pipe'],
    detached: true,
  });
  let output = '';
  const pipes = [child.stdout, child.stderr];
  for (const pipe of pipes)
    pipe.setEncoding('utf8').on('data', (chunk: string) => {
      output += chunk.slice(0, maxOutputLength - output.length);
    });
  const closed = new Promise((resolve) => child.once('close', resolve));
  const timeout = timeoutSignal(hook.timeoutMs);
  const kill = () => new ProcessTree(child.pid).signal('SIGKILL');
  for (const signal of [timeout, stop]) signal?.addEventListener('abort', kill);
  try {
    await once(child, 'exit');
  } finally {
    for (const signal of [timeout, stop]) signal?.removeEventListener('abort', kill);
  }
  await within(closed, outputGraceMs, { ref: false });
  for (const pipe of pipes) if (pipe instanceof Socket && !pipe.destroyed) discard(pipe);
  if (child.exitCode === 0) return;
  const how =
    child.exitCode === null && timeout.aborted
      ? `timed out after ${formatDuration(hook.timeoutMs)}`
      : `exited with ${child.exitCode ?? child.signalCode}`;
  throw rejectionOf(`the ${hook.name} command ${how}`, output.replaceAll(`${directory}/`, ''), documents);
}

/**
 * Hands a pipe that a daemon still holds to a process that discards the output, and ends with the daemon. If this process
 * were the only reader, SIGPIPE would kill the daemon at its first write after the sync ends.
 */
function discard(pipe: Socket): void {
  const reader = spawn('/bin/sh', ['-c', 'exec cat'], {
    cwd: '/',
    env: { PATH: process.env.PATH },
    stdio: [pipe, 'ignore', 'ignore'],
    detached: true,
  });
  reader.on('error', () => {}).unref();
  if (reader.pid === undefined) pipe.resume().unref();
  else pipe.destroy();
}

/** Replaces `{}` with a variable reference that expands to one word, whichever quotes surround it. */
export function withDirectory(command: string): string {
  const reference = `\${${directoryVariable}}`;
  const open: string[] = [];
  let result = '';
  for (let at = 0; at < command.length; at++) {
    const context = open.at(-1);
    const character = command.charAt(at);
    if (command.startsWith('{}', at)) {
      result += context === '"' ? reference : context === "'" ? `'"${reference}"'` : `"${reference}"`;
      at++;
      continue;
    }
    result += character;
    if (character === (context === '(' ? ')' : context)) open.pop();
    else if (context === "'") continue;
    else if (character === '\\') result += command.charAt(++at);
    else if (context === '"' ? character === '(' && command[at - 1] === '$' : `"'(`.includes(character))
      open.push(character);
  }
  return result;
}

function rejectionOf(summary: string, output: string, documents: Documents): Rejection {
  const secrets = [...documents.values()].filter(({ secret }) => secret).map((document) => document.text().trim());
  const text = masked(output, secrets)
    .replace(/[\s\p{Cc}]+/gu, ' ')
    .trim();
  if (text === '') return new Rejection(summary, { retry: true });
  // Masking misses encoded or partial secrets, so output that could contain one never leaves the host.
  const reason =
    secrets.length > 0
      ? `${summary}; the files include secrets, so its output is only in the consumer's log`
      : `${summary}: ${shortened(text, maxReportedLength)}`;
  return new Rejection(`${summary}: ${shortened(text, maxLoggedLength)}`, { reason, retry: true });
}

/** Masks each secret, and each word of a secret, because error messages often quote a single token or line. */
function masked(output: string, secrets: readonly string[]): string {
  const word = /[\p{L}\p{N}]{4,}/gu;
  const words = new Set(secrets.flatMap((secret) => secret.match(word) ?? []));
  return secrets
    .reduce((text, secret) => (secret === '' ? text : text.replaceAll(secret, '***')), output)
    .replace(word, (found) => (words.has(found) ? '***' : found));
}

/** Keeps both ends: nginx prints the cause first, and Python last. */
function shortened(text: string, maxLength: number): string {
  return text.length <= maxLength ? text : `${text.slice(0, maxLength / 2)}…${text.slice(1 - maxLength / 2)}`;
}
