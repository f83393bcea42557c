import { existsSync } from 'node:fs';
import type { Command } from 'commander';
import { loadSettings, parseSettings, type Settings } from '../../member/settings/settings.js';
import { certificatesIn, endOf } from '../../net/tls/credentials.js';
import { answer, type CallSettings, callCommand, callSettings } from '../call.js';
import { paintRows } from '../colours.js';
import { examineCluster, isOutOfConnections } from '../doctor/cluster.js';
import { type Finding, finding, judgeCertificate } from '../doctor/findings.js';
import { examineMachine, membersHere, thisMachine } from '../doctor/machine.js';
import { examineRecords } from '../doctor/records.js';
import { CommandError, CommandExit } from '../exit-codes.js';
import { settingsText, usualSettings } from '../first-settings.js';
import { memberViews, probeMs } from '../member-views.js';
import { loggedIn } from '../one-login.js';
import { counted, escapeControls, table } from '../table.js';
import type { Terminal } from '../terminal.js';

const colourOf = { ok: undefined, warning: 'yellow', failure: 'red' } as const;

export function doctorCommand(terminal: Terminal): Command {
  return callCommand('doctor', 'check disks, clocks, ports, files, memory, versions, certificates and stored records')
    .addHelpText(
      'after',
      `
Members that run tell of themselves, wherever they are. For those of the settings that belong on this machine and do not
run, the machine is tried out. Each warning or failure says what to do; with a failure the exit code is 4.

Examples:
  quorate doctor
  quorate doctor --settings /etc/quorate/cluster.yml -o json`,
    )
    .action(async (_options: object, self: Command) => {
      const call = callSettings(self, terminal);
      const findings = [...(await examine(call)), ...ownCertificate(call)].sort((a, b) =>
        a.check.localeCompare(b.check),
      );
      answer(terminal, call.format, { findings }, () => report(findings, terminal));
      const failures = findings.filter(({ state }) => state === 'failure').length;
      if (failures > 0) throw new CommandError(`${counted(failures, 'check')} failed`, CommandExit.PRECONDITION);
    });
}

async function examine(call: CallSettings): Promise<Finding[]> {
  const settings = call.settingsFile === undefined ? undefined : settingsIn(call.settingsFile);
  const servers = await loggedIn(call, call.timeoutMs);
  const members = await memberViews(servers, Math.min(call.timeoutMs, probeMs), false);
  const cluster = [...examineCluster(members), ...(await examineRecords(servers, members, call.timeoutMs))];
  const here = settings ? await membersHere(settings) : [];
  if (!settings || here.length === 0) return cluster;
  const stopped = here.filter(
    ({ name, clientAddress }) =>
      !members.some(
        (view) => view.status?.name === name || (view.address === clientAddress && isOutOfConnections(view)),
      ),
  );
  const machine = await examineMachine(settings, stopped);
  const isUnstarted = members.every(({ failure }) => failure?.includes('ECONNREFUSED'));
  if (!isUnstarted) return [...machine, ...cluster];
  const advice = 'start them with "quorate up" or "quorate member"; then their clocks can be compared, too';
  return [...machine, finding('members', 'cluster', 'warning', 'none runs', advice)];
}

/** Without a file, those that `quorate up` would write. */
function settingsIn(file: string): Settings {
  return existsSync(file) ? loadSettings(file) : parseSettings(settingsText(usualSettings), file);
}

function ownCertificate({ tls }: CallSettings): Finding[] {
  const [own] = tls?.cert ? certificatesIn(Buffer.from(tls.cert).toString(), '--cert') : [];
  return own ? [judgeCertificate(thisMachine, 'client', endOf(own))] : [];
}

function report(findings: readonly Finding[], { colours }: Terminal): string {
  const rows = table(
    ['STATE', 'CHECK', 'OF', 'FOUND'],
    findings.map(({ state, check, of, found }) => [state, check, of, found]),
  );
  const advice = new Set(
    findings.flatMap(({ check, advice }) => (advice ? `  ${check}: ${escapeControls(advice)}` : [])),
  );
  const painted = paintRows(
    rows,
    findings.map(({ state }) => colourOf[state]),
    colours,
  );
  return [...painted, '', advice.size > 0 ? 'What to do:' : 'Nothing to do.', ...advice].join('\n');
}
