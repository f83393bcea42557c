import { Argument, type Command } from 'commander';
import { QuorateError } from '../../../base/errors.js';
import { isRemote } from '../../../base/registry/origin.js';
import type { Degradation, QuorateClient } from '../../../client/index.js';
import { type Instance, isUsable } from '../../../client/registry/instance.js';
import { callCommand } from '../../../terminal/call.js';
import { CommandError, CommandExit } from '../../../terminal/exit-codes.js';
import { unhealthyReason } from '../../../terminal/output/instance-format.js';
import { counted, table, time } from '../../../terminal/output/table.js';
import { type ServiceName, serviceName } from '../../../terminal/parse.js';
import { withClient } from '../../../terminal/session.js';
import type { Terminal } from '../../../terminal/terminal.js';
import { degradationText } from '../../change-text.js';
import { checkText } from '../../check-options.js';
import { hintNoInstances } from './no-instances.js';

export function healthCommand(terminal: Terminal): Command {
  return callCommand('health', "show the health check results of a service's instances")
    .addArgument(new Argument('<service>', 'service name (namespace/service)').argParser(serviceName))
    .addHelpText(
      'after',
      `
The exit code is 0 if at least one local instance is usable (UP, and PASSING or SUSPECT), and 4 if none is.
If the service is degraded, the changes made shortly before are listed as possible causes.

Example:
  quorate service health prod/compute`,
    )
    .action((name: ServiceName, _options: object, command: Command) =>
      withClient(command, terminal, async (session) => {
        const { client, printResult } = session;
        const [instances, { checks }, degradation] = await Promise.all([
          client.registry.listInstances(name.namespace, name.service),
          client.registry.getService(name.namespace, name.service),
          degradationOf(client, name, terminal),
        ]);
        const serviceChecks = checks.map(checkText).join(', ');
        const remote = instances.filter((each) => isUsable(each) && isRemote(each)).length;
        const usable = instances.filter(isUsable).length - remote;
        printResult(
          { ...name, usable, instances: instances.map(healthJson), checks, degradation },
          () =>
            table(
              ['INSTANCE', 'STATUS', 'HEALTH', 'SINCE (UTC)', 'CHECKS', 'REASON'],
              instances.map((instance) => [
                instance.id,
                instance.status,
                instance.health,
                time(instance.healthChangedAtMs || instance.registeredAtMs),
                instance.checks.map(checkText).join(', ') || (instance.origin ? '' : serviceChecks),
                unhealthyReason(instance),
              ]),
              ['CHECKS'],
            ) + (degradation ? `\n\n${degradationText(degradation)}` : ''),
        );
        if (instances.length === 0) await hintNoInstances(session, terminal, name);
        if (usable === 0)
          throw new CommandError(
            remote > 0
              ? `no local instance of ${name.namespace}/${name.service} is usable; consumers use ${counted(remote, 'remote instance')}`
              : `no instance of ${name.namespace}/${name.service} is usable`,
            CommandExit.PRECONDITION,
          );
      }),
    );
}

/** The health is still worth showing if this fails, as it does before the cluster has a timeline. */
async function degradationOf(
  client: QuorateClient,
  name: ServiceName,
  terminal: Terminal,
): Promise<Degradation | undefined> {
  try {
    const { degradations, silent } = await client.changes.degradations(name);
    if (silent.length > 0)
      terminal.writeError(`${silent.join(', ')} did not respond, so some possible causes may be missing`);
    return degradations[0];
  } catch (error) {
    if (error instanceof QuorateError) return undefined;
    throw error;
  }
}

function healthJson(instance: Instance): object {
  const { id, status, statusReason, health, healthReason, healthChangedAtMs, checks } = instance;
  return { id, status, statusReason, health, healthReason, healthChangedAtMs, checks, usable: isUsable(instance) };
}
