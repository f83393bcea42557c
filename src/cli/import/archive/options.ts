import { type Command, InvalidArgumentError } from 'commander';
import { CommandError, CommandExit } from '../../exit-codes.js';
import { filePath, namespaceName } from '../../parse.js';
import type { Rename } from './names.js';

export interface ArchiveOptions {
  readonly fromApollo?: string;
  readonly fromNacos?: string;
  readonly namespace?: string;
  readonly rename?: readonly Rename[];
  readonly skip?: readonly string[];
  /** False: --no-secret. */
  readonly secret?: readonly string[] | false;
  readonly force?: boolean;
  readonly dryRun?: boolean;
  readonly yes?: boolean;
  readonly author?: string;
  readonly comment?: string;
  readonly encoding?: string;
}

export function withArchiveOptions(command: Command): Command {
  return command
    .option('--from-apollo <zip>', "an export of Apollo's portal", filePath)
    .option('--from-nacos <zip>', "an export of Nacos' console", filePath)
    .option('--namespace <name>', 'that gets the documents of Nacos', namespaceName)
    .option('--rename <old=new>', 'of a zip: replace this text in all names, with ^old at their beginning only', rename)
    .option('--skip <pattern>', 'of a zip: leave these documents out; * stands for any text', patterns)
    .option('--secret <pattern>', 'of a zip: seal these documents, beside those that Nacos had encrypted', patterns)
    .option('--no-secret', 'of a zip: seal none')
    .option('--force', 'of a zip: overwrite documents that have another value')
    .option('--dry-run', 'of a zip: only show what would change')
    .option('--yes', 'of a zip: do not ask at a terminal');
}

/** Undefined: this is another kind of import. */
export function zipOf(file: string | undefined, options: ArchiveOptions): string | undefined {
  if (file?.toLowerCase().endsWith('.zip'))
    throw new CommandError(`say whose export it is: --from-apollo ${file} or --from-nacos ${file}`, CommandExit.USAGE);
  return options.fromApollo ?? options.fromNacos;
}

function rename(text: string, previous: readonly Rename[] = []): Rename[] {
  const equals = text.lastIndexOf('=');
  if (equals < 1) throw new InvalidArgumentError("Give old=new, such as ':=-' or '^pro/=prod/'.");
  return [...previous, [text.slice(0, equals), text.slice(equals + 1)]];
}

function patterns(text: string, previous?: ArchiveOptions['secret']): string[] {
  return [...(previous || []), text];
}
