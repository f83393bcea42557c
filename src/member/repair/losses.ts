/** Describes the missing or unreadable data in a data directory. */
import type { Contents, Span } from './contents.js';
import type { FileState } from './readable-files.js';

/** Maximum number of problems of one kind that are listed. The rest are only counted. */
const MAX_LISTED = 10;

export function losses(files: readonly FileState[], contents: Contents): string[] {
  const { machine, log, damaged, identity } = contents;
  const messages = files.flatMap(({ name, problem }) => (problem === undefined ? [] : [`${name}: ${problem}`]));
  messages.push(...listSome(damaged, (record) => `${record} is corrupt`, 'corrupt records'));
  if (!identity) messages.push('the identity record is missing, so the member that owns this directory is unknown');
  if (log.missing > 0) messages.push(`${log.missing} of the log entries ${log.first} to ${log.last} are missing`);
  if (!machine.isCurrent && machine.versions > 0)
    messages.push('the latest state machine metadata is missing, so the lost changes cannot be identified');
  messages.push(...listSome(machine.missing, missingSpan, 'gaps'));
  const lost = machine.isCurrent ? (machine.state?.versions ?? 0) - machine.versions : 0;
  if (lost > 0) messages.push(`${lost} key versions are missing in total`);
  const [gap] = machine.missing;
  if (gap) messages.push(`the history is intact up to revision ${gap.first - 1}`);
  return messages;
}

function missingSpan({ first, last }: Span): string {
  return first === last
    ? `the changes of revision ${first} are missing`
    : `the changes of revisions ${first} to ${last} are missing`;
}

function listSome<T>(all: readonly T[], describe: (one: T) => string, kind: string): string[] {
  const more = all.length - MAX_LISTED;
  return [...all.slice(0, MAX_LISTED).map(describe), ...(more > 0 ? [`and ${more} more ${kind}`] : [])];
}
