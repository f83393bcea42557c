import { existsSync } from 'node:fs';
import path from 'node:path';
import { Command, Option } from 'commander';
import { shellWord } from '../../base/text/shell-word.js';
import { defaultEndpoints } from '../../client/connection/endpoint-list.js';
import { loadSettings, type Settings } from '../../member/settings/settings.js';
import { aborted } from '../../programs/run/signals.js';
import { defaultSettingsFile } from '../../terminal/call.js';
import { selectedContext } from '../../terminal/contexts/selection.js';
import { CommandError, CommandExit } from '../../terminal/exit-codes.js';
import { filePath, list, positive } from '../../terminal/parse.js';
import { hint, type Terminal } from '../../terminal/terminal.js';
import type { ClusterOptions } from '../../testing/cluster.js';
import { consoleAddress } from '../console-address.js';
import { defaultSettings, settingsText, writeSettings } from '../initial-settings.js';
import { assertOneCluster } from '../up/directories.js';
import { MemberProcesses } from '../up/member-processes.js';
import { type Ready, ready } from '../up/readiness.js';
import { assertAddressesFree } from '../up/taken-address.js';

/** Members still running after this time are killed. It is just under Docker's 10-second stop timeout. */
const graceMs = 9_500;

interface Options extends Pick<ClusterOptions, 'members' | 'listeners'> {
  readonly settings?: string;
  readonly temp?: boolean;
}

export function upCommand(terminal: Terminal): Command {
  return new Command('up')
    .description('run a local cluster: start all members in a settings file on this host until Ctrl-C')
    .option('--settings <file>', 'settings file (default: cluster.yml, created if missing)', filePath)
    .addOption(new Option('--temp', 'run a temporary cluster on free ports, for tests').conflicts('settings'))
    .option('--members <count>', 'with --temp: number of members (default: 1)', positive)
    .option('--listeners <list>', 'with --temp: additional ports to open, from dns, nacos and xds', list)
    .addHelpText(
      'after',
      `
When the cluster is ready, prints its endpoints and the URL of the web console:
  ready: leader n2, endpoints 127.0.0.1:7101,127.0.0.1:7102,127.0.0.1:7103
  console: http://127.0.0.1:7101/
A member that exits is reported but not restarted. Restart it with "quorate member --name …".

With --temp, prints only one line of JSON, with the fields endpoints, url, leader, directory and members. The
cluster stops and its data is removed when this command or its parent process exits, or when a pipe on
standard input is closed.

Examples:
  quorate up
  quorate up --settings staging.yml
  quorate up --temp --members 3`,
    )
    .action(async ({ settings, temp, members, listeners }: Options, command: Command) => {
      if (temp) return (await import('../up/temporary.js')).upTemporary({ members, listeners }, terminal);
      if (members || listeners)
        command.error('error: --members and --listeners need --temp; otherwise the settings file lists the members');
      return up(settings, terminal);
    });
}

async function up(named: string | undefined, terminal: Terminal): Promise<void> {
  terminal.treatOutputAsLog?.();
  const interrupted = terminal.interrupted(() => {});
  const file = named ?? defaultSettingsFile;
  if (named === undefined && !existsSync(file)) {
    writeSettings(file, settingsText(defaultSettings));
    terminal.writeError(`wrote ${file}: three members on this host, with their data in ./data`);
  }
  const settings = loadSettings(file);
  await assertAddressesFree(settings.members);
  await assertOneCluster(settings, terminal);
  if (interrupted.aborted) return;
  const processes = new MemberProcesses(settings, terminal);
  const stopped = new AbortController();
  const watching = ready(
    settings.members.map((member) => member.clientAddress),
    processes,
    AbortSignal.any([interrupted, stopped.signal]),
  ).then((seen) => {
    processes.markReady();
    if (seen) announce(seen, settings, terminal);
  });
  await Promise.race([processes.finished, aborted(interrupted)]);
  stopped.abort();
  await watching;
  if (interrupted.aborted) {
    terminal.writeError('stopping');
    await processes.stop(graceMs);
    return;
  }
  await processes.stop(graceMs);
  const { failure } = processes;
  throw new CommandError(
    failure?.errorMessage ?? 'all members have stopped',
    failure?.code === undefined || failure.code === 0 ? CommandExit.FAILED : failure.code,
  );
}

function announce({ leader, endpoints }: Ready, { tls, file }: Settings, terminal: Terminal): void {
  const address = consoleAddress(endpoints[0] ?? '', tls !== undefined);
  terminal.write(`ready: leader ${leader}, endpoints ${endpoints.join(',')}\nconsole: ${address}\n`);
  // In another directory, the CLI finds only the default cluster, and a context would take it to another one.
  const isDefault = !tls && endpoints.join() === defaultEndpoints.join() && !mayUseContext(terminal);
  const quorate = isDefault ? 'quorate' : `quorate --settings ${shellWord(path.resolve(file))}`;
  hint(
    terminal,
    `Press Ctrl-C to stop the cluster. In another terminal, try:
  ${quorate} config put prod/greeting hello
  ${quorate} ui`,
  );
}

function mayUseContext(terminal: Terminal): boolean {
  try {
    return selectedContext({}, terminal) !== undefined;
  } catch {
    return true;
  }
}
