import { Argument, type Command } from 'commander';
import { callCommand } from '../../call.js';
import { instanceHeader, instanceRow } from '../../instance-format.js';
import { type ServiceName, serviceName } from '../../parse.js';
import { withClient } from '../../session.js';
import { table } from '../../table.js';
import type { Terminal } from '../../terminal.js';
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
Examples:
  quorate service instances prod/compute
  quorate service instances prod/compute --status UP --health PASSING,SUSPECT --zone eu-1 --json
  quorate service instances prod/compute --version 2.1.0 --where "lane in (blue, green)"`,
    )
    .action((name: ServiceName, options: SelectorOptions, self: Command) =>
      withClient(self, terminal, async (session) => {
        const { client, printResult } = session;
        const selector = selectorOf(options);
        const instances = await client.registry.listInstances(name.namespace, name.service, selector);
        printResult({ instances }, () => table(instanceHeader, instances.map(instanceRow)));
        if (instances.length === 0) await hintNoInstances(session, terminal, name, Object.keys(selector).length > 0);
      }),
    );
}
