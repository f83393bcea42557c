import { type Command, InvalidArgumentError } from 'commander';
import { CommandError, CommandExit } from '../../../terminal/exit-codes.js';
import { filePath, namespaceName } from '../../../terminal/parse.js';
import type { Rename } from './names.js';

export interface ArchiveOptions {
  readonly fromApollo?: string;
  readonly fromNacos?: string;
  readonly namespace?: string;
  readonly rename?: readonly Rename[];
  readonly skip?: readonly string[];
  /** False if --no-secret was given. */
  readonly secret?: readonly string[] | false;
  readonly force?: boolean;
  readonly acceptIncomplete?: boolean;
  readonly dryRun?: boolean;
  readonly yes?: boolean;
  readonly author?: string;
  readonly comment?: string;
  readonly encoding?: string;
}

export function withArchiveOptions(command: Command): Command {
  return command
    .option('--from-apollo <zip>', 'import a zip file exported from the Apollo portal', filePath)
    .option('--from-nacos <zip>', 'import a zip file exported from the Nacos console', filePath)
    .option('--namespace <name>', 'from Nacos: namespace to import the documents into', namespaceName)
    .option('--rename <old=new>', 'from a zip: replace this text in all names; ^old matches only at the start', rename)
    .option('--skip <pattern>', 'from a zip: skip matching documents; * matches any text', patterns)
    .option(
      '--secret <pattern>',
      'from a zip: encrypt matching documents, in addition to those that Nacos had encrypted',
      patterns,
    )
    .option('--no-secret', 'from a zip: do not encrypt any documents')
    .option('--force', 'from a file or a zip: overwrite keys and documents that have a different value')
    .option('--accept-incomplete', 'from a zip: import even if parts of the source are missing from the export')
    .option('--dry-run', 'from a zip: show what would change, without publishing')
    .option('--yes', 'from a zip: skip the confirmation prompt');
}

/** Returns the zip file to import, or undefined for other kinds of import. */
export function zipOf(file: string | undefined, options: ArchiveOptions): string | undefined {
  if (file?.toLowerCase().endsWith('.zip'))
    throw new CommandError(
      `specify the source of the export: --from-apollo ${file} or --from-nacos ${file}`,
      CommandExit.USAGE,
    );
  return options.fromApollo ?? options.fromNacos;
}

function rename(text: string, previous: readonly Rename[] = []): Rename[] {
  const equals = text.lastIndexOf('=');
  if (equals < 1) throw new InvalidArgumentError("Expected old=new, such as ':=-' or '^pro/=prod/'.");
  return [...previous, [text.slice(0, equals), text.slice(equals + 1)]];
}

function patterns(text: string, previous?: ArchiveOptions['secret']): string[] {
  return [...(previous || []), text];
}
