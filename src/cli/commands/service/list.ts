import { Argument, type Command } from 'commander';
import { callCommand } from '../../call.js';
import { namespaceName } from '../../parse.js';
import { withClient } from '../../session.js';
import { table } from '../../table.js';
import { hint, type Terminal } from '../../terminal.js';

export function listCommand(terminal: Terminal): Command {
  return callCommand('list', 'list the services in a namespace that have instances')
    .addArgument(new Argument('<namespace>', 'name of the namespace, such as prod').argParser(namespaceName))
    .addHelpText(
      'after',
      `
Example:
  quorate service list prod`,
    )
    .action((name: string, _options: object, command: Command) =>
      withClient(command, terminal, async ({ client, printResult }) => {
        const services = await client.registry.listServices(name);
        printResult({ namespace: name, services }, () =>
          table(
            ['SERVICE', 'INSTANCES', 'UP'],
            services.map((service) => [service.name, service.instances, service.up]),
          ),
        );
        if (services.length === 0)
          hint(terminal, `${name} has no services with instances; "quorate config namespaces" lists the namespaces`);
      }),
    );
}
