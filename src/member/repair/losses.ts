/** Sentences for what is missing in a data directory, or cannot be read. */
import type { Contents, Span } from './contents.js';
import type { FileState } from './readable-files.js';

/** So many of a kind are named, the others counted. */
const NAMED = 10;

export function losses(files: readonly FileState[], contents: Contents): string[] {
  const { machine, log, damaged, identity } = contents;
  const sentences = files.flatMap(({ name, problem }) => (problem === undefined ? [] : [`${name}: ${problem}`]));
  sentences.push(...named(damaged, (record) => `${record} is damaged`, 'damaged records'));
  if (!identity) sentences.push('the identity record is missing: whose directory it is cannot be told');
  if (log.missing > 0) sentences.push(`${log.missing} of the log entries ${log.first} to ${log.last} are missing`);
  if (!machine.isCurrent && machine.versions > 0)
    sentences.push("the newest record of the machine's state is missing, so it cannot be told which changes are");
  sentences.push(...named(machine.missing, missingSpan, 'gaps'));
  const lost = machine.isCurrent ? (machine.state?.versions ?? 0) - machine.versions : 0;
  if (lost > 0) sentences.push(`in all ${lost} versions of keys are missing`);
  const [gap] = machine.missing;
  if (gap) sentences.push(`the history is whole up to revision ${gap.first - 1}`);
  return sentences;
}

function missingSpan({ first, last }: Span): string {
  return first === last
    ? `what revision ${first} changed is missing`
    : `what revisions ${first} to ${last} changed is missing`;
}

function named<T>(all: readonly T[], sentence: (one: T) => string, kind: string): string[] {
  const more = all.length - NAMED;
  return [...all.slice(0, NAMED).map(sentence), ...(more > 0 ? [`and ${more} more ${kind}`] : [])];
}
