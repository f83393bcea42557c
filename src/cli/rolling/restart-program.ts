/** The operator's program that restarts one member. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { parseAddress } from '../../base/address.js';
import type { ClusterMember } from '../../client/index.js';
import { CommandError, CommandExit } from '../exit-codes.js';
import { cannotStart } from '../run/program.js';

const placeholders = /\{(name|host)\}/g;
/** Names come from the cluster, and ssh hands its arguments to a shell: none may be an option, or more than one word. */
const plainWord = /^[\w:][\w.:-]*$/;

export function lineFor(template: readonly string[], { name, clientAddress }: ClusterMember): string[] {
  const valueOfField = (_all: string, field: string): string => {
    const value = field === 'name' ? name : (parseAddress(clientAddress)?.host ?? '');
    if (plainWord.test(value)) return value;
    throw new CommandError(`the ${field} ${JSON.stringify(value)} of a member is not safe in a command line`);
  };
  return template.map((word) => word.replaceAll(placeholders, valueOfField));
}

/** A line that is the same for two members would restart both, or the wrong one. */
export function checkLines(template: readonly string[], members: readonly ClusterMember[]): void {
  const lines = new Set(members.map((member) => lineFor(template, member).join(' ')));
  if (lines.size === members.length) return;
  throw new CommandError(
    'the program would be the same for several members: tell them apart with {name} or {host}',
    CommandExit.USAGE,
  );
}

/** It keeps the terminal, where ssh and sudo ask for passwords. What it prints goes to standard error, so that --json stays JSON. */
export async function runLine([file = '', ...rest]: readonly string[]): Promise<void> {
  const child = spawn(file, rest, { stdio: ['inherit', process.stderr.fd, 'inherit'] });
  await once(child, 'exit').catch((error: NodeJS.ErrnoException) => {
    throw cannotStart(file, error);
  });
  if (child.exitCode !== 0) throw new CommandError(`${file} ended with ${child.exitCode ?? child.signalCode}`);
}
