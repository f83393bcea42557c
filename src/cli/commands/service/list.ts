import { Argument, type Command } from 'commander';
import type { ServiceSummary } from '../../../client/index.js';
import { callCommand } from '../../../terminal/call.js';
import { table } from '../../../terminal/output/table.js';
import { namespaceName } from '../../../terminal/parse.js';
import { type Session, withClient } from '../../../terminal/session.js';
import { hint, type Terminal } from '../../../terminal/terminal.js';

export function listCommand(terminal: Terminal): Command {
  return callCommand('list', 'list the services that have instances, in one namespace or in all')
    .addArgument(
      new Argument('[namespace]', 'name of the namespace, such as prod (default: all)').argParser(namespaceName),
    )
    .addHelpText(
      'after',
      `
UP counts the instances with that status, even if their health checks fail. USABLE counts those that are also
PASSING or SUSPECT. "quorate service health SERVICE" shows why an instance is not usable.

Examples:
  quorate service list
  quorate service list prod`,
    )
    .action((name: string | undefined, _options: object, command: Command) =>
      withClient(command, terminal, async (session) => {
        if (name === undefined) return listAll(session, terminal);
        const { client, printResult, suggestName } = session;
        const services = await client.registry.listServices(name);
        printResult({ namespace: name, services }, () => serviceTable(services));
        if (services.length > 0) return;
        await suggestName();
        hint(terminal, `${name} has no services with instances; "quorate config namespaces" lists the namespaces`);
      }),
    );
}

async function listAll({ client, printResult }: Session, terminal: Terminal): Promise<void> {
  const services: (ServiceSummary & { readonly namespace: string })[] = [];
  for (const { name: namespace, services: count } of await client.config.namespaces())
    for (const service of count > 0 ? await client.registry.listServices(namespace) : [])
      services.push({ namespace, ...service });
  printResult({ services }, () =>
    serviceTable(services.map((each) => ({ ...each, name: `${each.namespace}/${each.name}` }))),
  );
  if (services.length === 0)
    hint(terminal, 'there are no services that you may read; "quorate service register" registers an instance');
}

function serviceTable(services: readonly ServiceSummary[]): string {
  return table(
    ['SERVICE', 'INSTANCES', 'UP', 'USABLE'],
    services.map(({ name, instances, up, usable }) => [name, instances, up, usable ?? 'unknown']),
  );
}
