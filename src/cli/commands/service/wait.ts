import { Argument, type Command, Option } from 'commander';
import { pause } from '../../../base/async/timers.js';
import { conditionOf } from '../../../base/registry/condition.js';
import { isEvacuationOverride } from '../../../base/registry/evacuation-override.js';
import { isRemote } from '../../../base/registry/origin.js';
import { formatDuration } from '../../../base/text/duration.js';
import type { Instance } from '../../../client/registry/instance.js';
import { callCommand } from '../../../terminal/call.js';
import { CommandError, CommandExit } from '../../../terminal/exit-codes.js';
import { unhealthyReason } from '../../../terminal/output/instance-format.js';
import { counted, escapeControls } from '../../../terminal/output/table.js';
import { count, duration, type InstanceName, type ServiceName, serviceOrInstance } from '../../../terminal/parse.js';
import { withClient } from '../../../terminal/session.js';
import type { Terminal } from '../../../terminal/terminal.js';

interface Options {
  readonly count?: number;
  readonly wait: number;
  readonly acceptEvacuated?: boolean;
}

const pollMs = 200;

export function waitCommand(terminal: Terminal): Command {
  return callCommand('wait', 'wait until an instance, or enough instances of a service, can get traffic')
    .addArgument(new Argument('<name>', 'namespace/service, or namespace/service/id').argParser(serviceOrInstance))
    .option('--count <number>', 'for a service: how many instances to wait for (default: 1)', count)
    .addOption(new Option('--wait <duration>', 'the longest wait').argParser(duration).default(120_000, '2m'))
    .option('--accept-evacuated', 'also count a healthy instance that only an evacuation drains')
    .addHelpText(
      'after',
      `
An instance counts once it is registered, is UP and passes its health checks. Run this between the steps of a
rolling restart. Instances from other regions do not count toward a service. Exit code 1 means that the wait ended
first, and 5 that the cluster is unavailable.

Examples:
  ssh i1 systemctl restart compute && quorate service wait prod/compute/i1
  quorate service wait prod/compute --count 3 --wait 5m`,
    )
    .action((name: ServiceName | InstanceName, options: Options, command: Command) => {
      const { namespace, service } = name;
      const id = 'id' in name ? name.id : undefined;
      const full = [namespace, service, ...(id ? [id] : [])].join('/');
      if (id && options.count !== undefined)
        throw new CommandError('--count needs a service, not an instance', CommandExit.USAGE);
      if (options.count === 0) throw new CommandError('--count must be at least 1', CommandExit.USAGE);
      const { count: wanted = 1, acceptEvacuated = false } = options;
      return withClient(command, terminal, async ({ client, printResult }) => {
        for (const endMs = performance.now() + options.wait; ; await pause(pollMs)) {
          const all = await client.registry.listInstances(namespace, service);
          // A failover must not pass for a successful deployment.
          const listed = id ? all : all.filter((each) => !isRemote(each));
          const instances = listed.filter((each) => (id ?? each.id) === each.id);
          const counts = (each: Instance) => isServing(each) || (acceptEvacuated && isOnlyEvacuated(each));
          const usable = instances.filter(isServing).map((each) => each.id);
          const evacuated = acceptEvacuated ? instances.filter(isOnlyEvacuated).map((each) => each.id) : [];
          const found = [
            ...(usable.length > 0 ? [id ? 'usable' : counted(usable.length, 'usable instance')] : []),
            ...(evacuated.length > 0
              ? [`${id ? 'healthy' : counted(evacuated.length, 'healthy instance')}, but evacuated`]
              : []),
          ];
          const ready = usable.length + evacuated.length;
          if (ready >= wanted)
            return printResult(
              { namespace, service, usable, ...(acceptEvacuated && { evacuated }) },
              () => `${full}: ${found.join(' and ')}`,
            );
          if (performance.now() < endMs) continue;
          const shortfall = id ? 'is not usable' : `has ${counted(ready, 'usable instance')} instead of ${wanted}`;
          throw new CommandError(
            `${full} ${shortfall} after ${formatDuration(options.wait)}: ${causeOf(instances, listed, counts)}`,
          );
        }
      });
    });
}

/** An instance that only self-preservation keeps in service is no evidence. */
function isServing(instance: Instance): boolean {
  return conditionOf(instance) === 'serving';
}

function isOnlyEvacuated({ mark: override, ownStatus = 'UP', health }: Instance): boolean {
  return isEvacuationOverride(override) && ownStatus === 'UP' && health === 'PASSING';
}

function causeOf(
  instances: readonly Instance[],
  [other]: readonly Instance[],
  counts: (each: Instance) => boolean,
): string {
  if (!other) return 'no instances are registered';
  const unusable = instances.find((each) => !counts(each));
  if (!unusable)
    return instances.length === 0
      ? `it is not registered; the service has IDs such as ${escapeControls(other.id)}`
      : 'no other instance is registered';
  const { id, status, health } = unusable;
  if (isOnlyEvacuated(unusable))
    return escapeControls(`${id} is healthy, but its service is evacuated: to accept that, add --accept-evacuated`);
  return escapeControls([`${id} is ${status} and ${health}`, unhealthyReason(unusable)].filter(Boolean).join(': '));
}
