import { Argument, type Command } from 'commander';
import { trafficPlan } from '../../../base/registry/traffic.js';
import { callCommand } from '../../../terminal/call.js';
import { instanceTable } from '../../../terminal/output/instance-format.js';
import { type ServiceName, serviceName } from '../../../terminal/parse.js';
import { withClient } from '../../../terminal/session.js';
import type { Terminal } from '../../../terminal/terminal.js';
import { hintNoInstances } from './no-instances.js';
import { addSelectorOptions, type SelectorOptions, selectorOf } from './selector-options.js';

export function instancesCommand(terminal: Terminal): Command {
  const command = callCommand('instances', 'list the instances of a service').addArgument(
    new Argument('<service>', 'service name (namespace/service)').argParser(serviceName),
  );
  return addSelectorOptions(command)
    .addHelpText(
      'after',
      `
SHARE is the instance's part of the requests from load-balancing consumers, before any zone affinity. REASON says why
an instance is not usable or has no share, and who has overridden its weight. ORIGIN is the region or Kubernetes
cluster that it is copied from. --json also has the leases.

Examples:
  quorate service instances prod/compute
  quorate service instances prod/compute --status UP --health PASSING,SUSPECT --zone eu-1 --json
  quorate service instances prod/compute --version 2.1.0 --where "lane in (blue, green)"`,
    )
    .action((name: ServiceName, options: SelectorOptions, self: Command) =>
      withClient(self, terminal, async (session) => {
        const { client, printResult } = session;
        const selector = selectorOf(options);
        const isFiltered = Object.keys(selector).length > 0;
        const [selected, all, settings] = await Promise.all([
          client.registry.listInstances(name.namespace, name.service, selector),
          // An instance's share also depends on those that the selector leaves out.
          isFiltered ? client.registry.listInstances(name.namespace, name.service) : undefined,
          client.registry.getService(name.namespace, name.service),
        ]);
        const byId = new Map([...(all ?? []), ...selected].map((instance) => [instance.id, instance]));
        const plan = trafficPlan(byId.values(), settings);
        const instances = selected.map((instance) => ({ ...instance, share: plan.of(instance).share }));
        printResult({ instances }, () => instanceTable(selected, plan));
        if (selected.length === 0) await hintNoInstances(session, terminal, name, isFiltered);
      }),
    );
}
