/** The options that identify a sync and its services. */
import { type Command, InvalidArgumentError, Option } from 'commander';
import { type Pattern, parsePattern, patternText } from '../../../core/model/service-pattern.js';
import { maxExcludedLength, maxPatternsLength } from '../../../programs/region/replica-report.js';
import { syncName } from '../../sync-options.js';

export interface SyncFlags {
  readonly name: string;
  readonly services: readonly Pattern[];
  readonly exclude?: readonly Pattern[];
}

export function withSyncFlags(command: Command): Command {
  return command
    .requiredOption('--name <name>', 'a name for the other region, the same on all replicas', syncName)
    .requiredOption('--services <pattern>', 'namespace/service, or a prefix such as prod/pay*; repeatable', patterns)
    .addOption(excludeOption());
}

export interface EvacuationFlags extends Partial<SyncFlags> {
  readonly comment?: string;
}

export function withEvacuationFlags(command: Command): Command {
  return command
    .option('--name <name>', 'the sync, if there are several', syncName)
    .option('--services <pattern>', 'only this service or prefix, such as prod/pay*; repeatable', patterns)
    .option('--comment <text>', 'the reason, for the timeline');
}

export function excludeOption(): Option {
  return new Option('--exclude <pattern>', 'a service or a prefix to leave out; repeatable').argParser(
    (text, previous?: readonly Pattern[]) => patterns(text, previous, maxExcludedLength),
  );
}

function patterns(text: string, previous: readonly Pattern[] = [], maxLength = maxPatternsLength): Pattern[] {
  const all = [...previous];
  for (const part of text.split(',')) {
    const pattern = parsePattern(part);
    if (!pattern) throw new InvalidArgumentError('Expected services such as prod/pay, prod/pay* or prod/*.');
    all.push(pattern);
  }
  if (all.map(patternText).join().length > maxLength)
    throw new InvalidArgumentError(`The patterns have more than ${maxLength} characters: use prefixes.`);
  return all;
}
