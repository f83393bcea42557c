import { type Command, InvalidArgumentError, Option } from 'commander';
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

/** Other imports must refuse them: who says --dry-run counts on it. */
const archiveOnly = ['namespace', 'rename', 'skip', 'secret', 'force', 'dryRun', 'yes'] as const;

export function withArchiveOptions(command: Command): Command {
  const source = (flags: string, description: string, ...others: string[]) =>
    new Option(flags, description)
      .argParser(filePath)
      .conflicts(['fromEtcd', 'fromConsul', 'prefix', 'follow', 'state', ...others]);
  return command
    .addOption(source('--from-apollo <zip>', "an export of Apollo's portal", 'fromNacos', 'namespace'))
    .addOption(source('--from-nacos <zip>', "an export of Nacos' console"))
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
  const zip = options.fromApollo ?? options.fromNacos;
  if (zip !== undefined && file !== undefined)
    throw new CommandError(`import either ${zip} or ${file}, not both`, CommandExit.USAGE);
  if (file?.toLowerCase().endsWith('.zip'))
    throw new CommandError(`say whose export it is: --from-apollo ${file} or --from-nacos ${file}`, CommandExit.USAGE);
  if ((zip ?? file) === undefined && options.encoding !== undefined)
    throw new CommandError('--encoding is only for the import of a file or a zip', CommandExit.USAGE);
  const stray = archiveOnly.find((name) => options[name] !== undefined)?.replace('dryRun', 'dry-run');
  if (zip === undefined && stray !== undefined)
    throw new CommandError(`--${stray} is only for --from-apollo and --from-nacos`, CommandExit.USAGE);
  return zip;
}

function rename(text: string, previous: readonly Rename[] = []): Rename[] {
  const equals = text.lastIndexOf('=');
  if (equals < 1) throw new InvalidArgumentError("Give old=new, such as ':=-' or '^pro/=prod/'.");
  return [...previous, [text.slice(0, equals), text.slice(equals + 1)]];
}

function patterns(text: string, previous?: ArchiveOptions['secret']): string[] {
  return [...(previous || []), text];
}
