/** The options of `quorate run` that give the program files and environment variables. */
import { type Command, InvalidArgumentError, Option } from 'commander';
import { CommandError, CommandExit } from '../../terminal/exit-codes.js';
import { type DocumentName, documentFolder, documentPrefix, filePath } from '../../terminal/parse.js';
import { commandOption, timeoutOption } from '../sync/hook-options.js';
import { type Owner, permissionOptions } from '../sync/permissions.js';
import { type ReferenceOptions, referenceOptions } from '../sync/secret-files.js';
import { parseSignal } from './signals.js';
import { type VariableOptions, variableOptions } from './variables.js';

export interface ConfigurationOptions extends VariableOptions, ReferenceOptions {
  readonly job?: string;
  readonly xds?: boolean;
  readonly sync?: DocumentName;
  readonly syncDir?: string;
  readonly syncMode?: number;
  readonly syncSecretMode?: number;
  readonly syncOwner?: Owner;
  readonly syncCheck?: string;
  readonly syncCheckTimeout: number;
  readonly reload?: string;
  readonly reloadSignal?: NodeJS.Signals;
  /** Undefined without --restart and --no-restart. See restartsOnChange(). */
  readonly restart?: boolean;
  readonly reloadTimeout: number;
  readonly env?: DocumentName;
}

export function addConfigurationOptions(command: Command): Command {
  const options = [
    new Option('--sync <prefix>', 'keep the documents under this prefix in --sync-dir as files').argParser(
      documentFolder,
    ),
    new Option('--sync-dir <directory>', 'directory that receives the files').argParser(filePath),
    ...permissionOptions('sync-'),
    commandOption('--sync-check <command>', 'shell command that validates new files; {} is their directory'),
    timeoutOption('--sync-check-timeout <duration>', 'time limit of --sync-check'),
    commandOption('--reload <command>', 'shell command to run after the files have changed'),
    new Option('--reload-signal <signal>', 'signal to send to the program after the files have changed, such as HUP')
      .argParser(signalName)
      .conflicts('reload'),
    new Option(
      '--restart',
      'drain and restart the program after its files or variables have changed (default with --sync, unless it is reloaded)',
    ).conflicts(['reload', 'reloadSignal']),
    new Option('--no-restart', 'only switch the files, because the program watches them'),
    timeoutOption('--reload-timeout <duration>', 'time limit of --reload, and of --restart without --startup-timeout'),
    new Option('--env <prefix>', 'pass the documents under this prefix as environment variables').argParser(
      documentPrefix,
    ),
    ...variableOptions(),
    ...referenceOptions(),
  ];
  for (const option of options) command.addOption(option);
  return command;
}

/** Restarting is the default for files, because a release would otherwise promote a value that no program has loaded. */
export function restartsOnChange({ restart, sync, job, reload, reloadSignal }: ConfigurationOptions): boolean {
  return restart ?? (sync !== undefined && (job ?? reload ?? reloadSignal) === undefined);
}

/** @throws CommandError if an option is given without the one that it depends on */
export function checkConfigurationOptions(options: ConfigurationOptions): void {
  const { sync, env } = options;
  const needs = [
    ['--sync', sync, '--sync-dir', options.syncDir],
    ['--sync-dir', options.syncDir, '--sync', sync],
    ['--sync-check', options.syncCheck, '--sync', sync],
    ['--sync-mode', options.syncMode, '--sync', sync],
    ['--sync-secret-mode', options.syncSecretMode, '--sync', sync],
    ['--sync-owner', options.syncOwner, '--sync', sync],
    ['--secrets', options.secrets, '--sync or --env', sync ?? env],
    ['--keep-references', options.keepReferences, '--sync or --env', sync ?? env],
    ['--reload', options.reload, '--sync', sync],
    ['--reload-signal', options.reloadSignal, '--sync', sync],
    [options.restart ? '--restart' : '--no-restart', options.restart, '--sync or --env', sync ?? env],
    ['--job', options.job, '--sync, --env or --xds', sync ?? env ?? options.xds],
    ['--expand', options.expand, '--env', env],
    ['--allow-env', options.allowEnv, '--env', env],
  ] as const;
  for (const [flag, given, other, needed] of needs)
    if (given !== undefined && needed === undefined)
      throw new CommandError(`${flag} requires ${other}`, CommandExit.USAGE);
}

function signalName(text: string): NodeJS.Signals {
  const name = parseSignal(text);
  if (!name || name === 'SIGTERM' || name === 'SIGINT')
    throw new InvalidArgumentError('Expected a signal such as HUP or USR2. To stop the program, use --restart.');
  return name;
}
