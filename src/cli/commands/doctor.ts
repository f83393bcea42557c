import { existsSync } from 'node:fs';
import type { Command } from 'commander';
import { loadSettings, parseSettings, type Settings } from '../../member/settings/settings.js';
import { expiryOf } from '../../net/tls/certificate-path.js';
import { certificatesIn } from '../../net/tls/credentials.js';
import { type CallSettings, callCommand, callSettings, printResult, statusTimeoutOf } from '../../terminal/call.js';
import { memberViews } from '../../terminal/connect/member-views.js';
import { loggedIn } from '../../terminal/connect/one-login.js';
import { CommandError, CommandExit } from '../../terminal/exit-codes.js';
import { paintRows } from '../../terminal/output/colors.js';
import { counted, escapeControls, table } from '../../terminal/output/table.js';
import type { Terminal } from '../../terminal/terminal.js';
import { currentConditions } from '../conditions/current.js';
import { examineCluster, isOutOfConnections } from '../doctor/cluster.js';
import { examineConditions } from '../doctor/conditions.js';
import { noteEndOfLife } from '../doctor/end-of-life.js';
import { checkCertificate, type Finding, finding } from '../doctor/findings.js';
import { examineHost, membersHere, thisHost } from '../doctor/host.js';
import { examineProduction } from '../doctor/production.js';
import { examineRecords } from '../doctor/records.js';
import { defaultSettings, settingsText } from '../initial-settings.js';

const colorOf = { ok: undefined, warning: 'yellow', failure: 'red' } as const;

export function doctorCommand(terminal: Terminal): Command {
  return callCommand(
    'doctor',
    'diagnose problems with the members, their hosts and their data, and check the production checklist',
  )
    .option('--production', 'check the production checklist even on loopback, and fail on any warning')
    .addHelpText(
      'after',
      `
Running members report on themselves, wherever they are. For stopped members that the settings place on this
host, the host itself is tested. Each warning or failure includes advice. The exit code is 4 if any check fails.
A member counts as unreachable if it does not respond within 2s, or within --timeout if you specify it.

A cluster that other hosts can reach is also compared with the production checklist (docs/operations/production.md):
quorum, authentication, backups, monitoring, health check targets, quotas and release policies. Some of these checks
need an administrator. They are omitted for other users, or reported as not checked with --production.

Examples:
  quorate doctor
  quorate doctor --production
  quorate doctor --settings /etc/quorate/cluster.yml -o json`,
    )
    .action(async ({ production = false }: { production?: boolean }, self: Command) => {
      const call = callSettings(self, terminal);
      const examined = await examine(call, statusTimeoutOf(self), production);
      const findings = [...examined, ...ownCertificate(call)].sort((a, b) => a.check.localeCompare(b.check));
      printResult(terminal, call.format, { findings }, () => report(findings, terminal));
      const failures = findings.filter(({ state }) => (production ? state !== 'ok' : state === 'failure')).length;
      if (failures > 0) throw new CommandError(`${counted(failures, 'check')} failed`, CommandExit.PRECONDITION);
    });
}

async function examine(call: CallSettings, statusTimeoutMs: number, isStrict: boolean): Promise<Finding[]> {
  const settings = call.settingsFile === undefined ? undefined : settingsIn(call.settingsFile);
  const servers = await loggedIn(call, call.timeoutMs);
  const members = await memberViews(servers, statusTimeoutMs, false);
  const notes = isStrict ? noteEndOfLife(members) : [];
  const cluster = [
    ...examineCluster(members, isStrict),
    ...(await examineRecords(servers, members, call.timeoutMs)),
    ...examineConditions(await currentConditions(servers, members, call.timeoutMs)),
    ...(await examineProduction(servers, members, { timeoutMs: call.timeoutMs, isStrict })),
    ...notes,
  ];
  const localMembers = settings ? await membersHere(settings) : [];
  if (!settings || localMembers.length === 0) return cluster;
  const stopped = localMembers.filter(
    ({ name, clientAddress }) =>
      !members.some(
        (view) =>
          view.status?.name === name ||
          (view.address === clientAddress &&
            (view.isLate || view.denial || view.isForeign || isOutOfConnections(view))),
      ),
  );
  const hostFindings = await examineHost(settings, stopped);
  const isUnstarted = members.every(({ failure }) => failure?.includes('ECONNREFUSED'));
  if (!isUnstarted) return [...hostFindings.filter((each) => !isContradicted(each, cluster)), ...cluster];
  const advice = 'start the members with "quorate up" or "quorate member"; their clocks can then be compared too';
  return [...hostFindings, ...notes, finding('members', 'cluster', 'warning', 'none is running', advice)];
}

/** A stopped member passes the host's check that its ports are free, but fails the cluster's check of the same ports. */
function isContradicted({ check, of, state }: Finding, others: readonly Finding[]): boolean {
  return state === 'ok' && others.some((other) => other.check === check && other.of === of && other.state !== 'ok');
}

/** Loads the settings file, or the defaults that `quorate up` would write if it does not exist. */
function settingsIn(file: string): Settings {
  return existsSync(file) ? loadSettings(file) : parseSettings(settingsText(defaultSettings), file);
}

function ownCertificate({ tls }: CallSettings): Finding[] {
  const [own] = tls?.cert ? certificatesIn(Buffer.from(tls.cert).toString(), '--cert') : [];
  return own ? [checkCertificate(thisHost, 'client', expiryOf(own))] : [];
}

function report(findings: readonly Finding[], { colours }: Terminal): string {
  const rows = table(
    ['STATE', 'CHECK', 'SUBJECT', 'RESULT'],
    findings.map(({ state, check, of, found, note }) => [note ? 'note' : state, check, of, found]),
  );
  const advice = new Set(
    findings.flatMap(({ check, advice }) => (advice ? `  ${check}: ${escapeControls(advice)}` : [])),
  );
  const notes = new Set(findings.flatMap(({ note }) => (note ? `Note: ${note}` : [])));
  const painted = paintRows(
    rows,
    findings.map(({ state }) => colorOf[state]),
    colours,
  );
  return [...painted, '', ...notes, advice.size > 0 ? 'What to do:' : 'Nothing to do.', ...advice].join('\n');
}
