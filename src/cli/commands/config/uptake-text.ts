/** How far the consumers of a document are, in words. */
import { Option } from 'commander';
import type { Uptake } from '../../../client/uptake.js';
import type { Format } from '../../call.js';
import { CommandError } from '../../exit-codes.js';
import { duration } from '../../parse.js';
import { counted, escapeControls } from '../../table.js';
import type { Terminal } from '../../terminal.js';

const mostNamed = 3;

export function waitOption(): Option {
  return new Option(
    '--wait <duration>',
    'wait so long at most until all consumers have it; exit code 1 if some do not',
  ).argParser(duration);
}

/** `3 of 4 consumers up to date, 1 refused`. */
export function uptakeText({ total, current, refused, silentMembers }: Uptake): string {
  return [
    total === 0 ? 'no consumer follows it' : `${current} of ${counted(total, 'consumer')} up to date`,
    refused > 0 ? `, ${refused} refused` : '',
    silentMembers.length > 0 ? `; no word from ${silentMembers.join(', ')}` : '',
  ].join('');
}

/** After a change. @param uptake undefined: nobody has waited */
export function concludeWait(uptake: Uptake | undefined, format: Format, terminal: Terminal): void {
  if (!uptake) return;
  if (!format) terminal.write(`${uptakeText(uptake)}\n`);
  requireAll(uptake, 'it is published, but ');
}

/** @throws CommandError unless all are known to be up to date */
export function requireAll({ total, current, consumers, silentMembers }: Uptake, preface = ''): void {
  const faults = consumers
    .filter((each) => !each.current)
    .slice(0, mostNamed)
    .map(({ name, refusal }) => (refusal === '' ? `${name} is behind` : `${name} has refused it (${refusal})`));
  const more = total - current - faults.length;
  if (more > 0) faults.push(`${more} more without it`);
  if (silentMembers.length > 0) faults.push(`the consumers at ${silentMembers.join(', ')} are not known`);
  if (faults.length > 0) throw new CommandError(escapeControls(preface + faults.join('; ')));
}
