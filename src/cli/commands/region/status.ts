import type { Command } from 'commander';
import { confirmationAgeText } from '../../../base/registry/remote-use.js';
import { getRegion } from '../../../programs/region/region-client.js';
import { type SyncStatus, statusOfSyncs } from '../../../programs/region/status.js';
import { callCommand } from '../../../terminal/call.js';
import { escapeControls, table, time } from '../../../terminal/output/table.js';
import { withClient } from '../../../terminal/session.js';
import type { Terminal } from '../../../terminal/terminal.js';

export function statusCommand(terminal: Terminal): Command {
  return callCommand('status', 'show the syncs, and the services that are in failover or evacuated')
    .addHelpText(
      'after',
      `
A service is in the state "failover" while it has too few healthy local instances, and in "failback" from then until
its remote instances have been drained. The other states are "evacuated", and "always" for a sync with --always.
AGE is the time since the remote instances were last confirmed. Those of a stopped sync are shown too.

Examples:
  quorate region status`,
    )
    .action((_options: object, command: Command) =>
      withClient(command, terminal, async ({ client, connection, printResult }) => {
        const syncs = await statusOfSyncs(client, await getRegion(connection, { withServices: true }));
        // Scripts take an entry in `syncs` for a running sync.
        const stopped = syncs.filter(({ replicas }) => replicas.length === 0);
        const running = syncs.filter((each) => !stopped.includes(each));
        printResult({ syncs: running, stopped }, () =>
          syncs.length > 0 ? statusText(syncs) : 'no region sync is running',
        );
      }),
    );
}

function statusText(syncs: readonly SyncStatus[]): string {
  const summaries = syncs.map(({ name, active, replicas, lastContactAtMs, patterns, excluded, always }) => [
    name,
    active ?? 'none',
    `${replicas.filter(({ state }) => state !== 'down').length}/${replicas.length}`,
    lastContactAtMs === null ? 'unknown' : time(lastContactAtMs),
    `${patterns.join()}${exceptText(excluded)}${always ? ' (always)' : ''}`,
  ]);
  const services = syncs.flatMap(({ name, services }) =>
    services.map((each) => {
      const { service, state, healthyLocal, remote, suspect } = each;
      return [service, name, state, healthyLocal, remote, suspect, remote > 0 ? confirmationAgeText(each) : ''];
    }),
  );
  const notes = syncs.flatMap(notesOf).map((each) => escapeControls(each));
  return [
    table(['SYNC', 'ACTIVE REPLICA', 'READY', 'LAST CONTACT (UTC)', 'SERVICES'], summaries),
    services.length > 0
      ? table(['SERVICE', 'SYNC', 'STATE', 'HEALTHY LOCAL', 'REMOTE', 'SUSPECT', 'AGE'], services)
      : 'no service is in failover',
    ...(notes.length > 0 ? [notes.join('\n')] : []),
  ].join('\n\n');
}

function notesOf({ name, replicas, unmatched, evacuations }: SyncStatus): string[] {
  return [
    ...evacuations.map(
      ({ pattern, excluded, started, operatorName, reason, atMs }) =>
        `${operatorName} ${started ? 'evacuated' : 'asked to evacuate'} ${pattern}${exceptText(excluded)} to ${name} at ${time(atMs)}${reason && `: ${reason}`}`,
    ),
    ...(replicas.length === 0 ? [`warning: ${name}: no replica is running`] : []),
    ...replicas.flatMap(({ id, problem }) => (problem ? `warning: ${name} on ${id}: ${problem}` : [])),
    ...unmatched.map((pattern) => `warning: ${name}: ${pattern} matches no service at the source`),
  ];
}

function exceptText(excluded: readonly string[]): string {
  return excluded.length > 0 ? ` except ${excluded.join()}` : '';
}
