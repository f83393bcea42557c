import { Argument, type Command } from 'commander';
import { formatDuration } from '../../../base/text/duration.js';
import type { InstanceStatus, ServiceInfo } from '../../../client/index.js';
import { covers } from '../../../core/model/evacuation.js';
import { getRegion } from '../../../programs/region/region-client.js';
import { callCommand } from '../../../terminal/call.js';
import { CommandError, CommandExit } from '../../../terminal/exit-codes.js';
import { counted, time } from '../../../terminal/output/table.js';
import { type InstanceName, type ServiceName, serviceOrInstance } from '../../../terminal/parse.js';
import { serviceWarnings } from '../../../terminal/service-warnings.js';
import { type Session, withClient } from '../../../terminal/session.js';
import type { Terminal } from '../../../terminal/terminal.js';
import { checkText } from '../../check-options.js';
import { asOperator } from './as-operator.js';
import { warningIfLast } from './last-usable.js';
import { hintNoInstances } from './no-instances.js';
import { routingRows } from './routing.js';
import { status } from './selector-options.js';

interface Options {
  readonly comment?: string;
  readonly force?: boolean;
}

export function statusCommand(terminal: Terminal): Command {
  return callCommand('status', "show a service's status and settings, or override the status of an instance")
    .addArgument(
      new Argument('<name>', 'service (namespace/service) or instance (namespace/service/id)').argParser(
        serviceOrInstance,
      ),
    )
    .addArgument(
      new Argument('[status]', 'new status of the instance: UP, DRAINING, DOWN or STARTING').argParser(status),
    )
    .option('--comment <text>', 'reason to show with the status')
    .option('--force', "go below the service's minimum of usable instances")
    .addHelpText(
      'after',
      `
The override stays in effect until you set UP, even if the instance re-registers. If the instance itself reports
a worse status, that status wins. Unlike "quorate service drain", this command does not wait for consumers.

Examples:
  quorate service status prod/compute
  quorate service status prod/compute/i1 DOWN --comment "being debugged"
  quorate service status prod/compute/i1 UP`,
    )
    .action(
      (
        name: ServiceName | InstanceName,
        to: InstanceStatus | undefined,
        { comment: reason, force }: Options,
        command: Command,
      ) =>
        withClient(command, terminal, async (session) => {
          const { client, currentUser, printResult } = session;
          if ('id' in name !== (to !== undefined))
            throw new CommandError(
              'id' in name
                ? `specify the new status of ${name.namespace}/${name.service}/${name.id}: UP, DRAINING, DOWN or STARTING`
                : 'a status can be set only on an instance: namespace/service/id',
              CommandExit.USAGE,
            );
          if ('id' in name && to) {
            const operator = await currentUser();
            const set = () =>
              asOperator(operator, terminal, (as) =>
                client.registry.setStatus(name, to, {
                  ...as,
                  force,
                  ...(reason === undefined ? {} : { reason }),
                }),
              );
            const { revision, status: now = to } = await (to === 'UP' ? set() : warningIfLast(session, name, set));
            const cause =
              now !== to && now === 'DRAINING' && (await isEvacuated(session, name))
                ? 'because its service is evacuated until "quorate region return"'
                : 'as reported by the instance';
            const note = now === to ? '' : `, ${cause}; the status override is ${to === 'UP' ? 'cleared' : to}`;
            return printResult(
              { ...name, status: now, revision },
              () => `${name.namespace}/${name.service}/${name.id}: ${now}${note}`,
            );
          }
          const info = await client.registry.getService(name.namespace, name.service);
          printResult(info, () => serviceText(info));
          if (info.version === 0 && !Object.values(info.statuses).some(Boolean))
            await hintNoInstances(session, terminal, name);
          const warnings = await serviceWarnings(client, name, { ...info.routing, policy: info.policy });
          for (const warning of warnings) terminal.writeError(`warning: ${warning}`);
        }),
    );
}

/** Formats a service's status and settings as text. */
export function serviceText(info: ServiceInfo): string {
  const { guard: selfPreservation } = info;
  const count = Object.values(info.statuses).reduce((sum, each) => sum + each, 0);
  const held = info.healths.SUSPECT ?? 0;
  const rows: [string, string][] = [
    ['service', `${info.namespace}/${info.name}`],
    ['instances', count === 0 ? 'none' : `${count}: ${counts(info.statuses)}; ${counts(info.healths)}`],
    ['policy', info.policy],
    ...routingRows(info),
    ['checks', info.checks.length === 0 ? 'defined per instance' : info.checks.map(checkText).join('\n')],
    [
      'self-preservation',
      selfPreservation.off
        ? 'off'
        : `keeps instances listed for up to ${formatDuration(selfPreservation.holdMs)} when more than ${selfPreservation.percent}% (at least ${selfPreservation.atLeast}) expire within ${formatDuration(selfPreservation.windowMs)}`,
    ],
    ['settings', info.version === 0 ? 'defaults' : `version ${info.version}`],
  ];
  if (info.minDrainMs) rows.push(['min. drain time', formatDuration(info.minDrainMs)]);
  if (info.minUsable) rows.push(['min. usable', counted(info.minUsable, 'instance')]);
  if (info.ended > 0) rows.push(['recently expired', `${info.ended} without deregistering`]);
  if (info.guardingSinceMs !== undefined)
    rows.push([
      'PRESERVING',
      `since ${time(info.guardingSinceMs)}: ${held} with expired leases still listed as SUSPECT`,
    ]);
  const width = Math.max(...rows.map(([title]) => title.length)) + 2;
  return rows
    .map(([title, text]) => `${title.padEnd(width)}${text.replaceAll('\n', `\n${' '.repeat(width)}`)}`)
    .join('\n');
}

function counts(by: Readonly<Record<string, number>>): string {
  return Object.entries(by)
    .filter(([, count]) => count > 0)
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([name, count]) => `${count} ${name}`)
    .join(', ');
}

async function isEvacuated({ connection }: Session, { namespace, service }: InstanceName): Promise<boolean> {
  const { evacuations } = await getRegion(connection);
  return evacuations.some((each) => each.started && covers(each, `${namespace}/${service}`));
}
