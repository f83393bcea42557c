import { type Command, Option } from 'commander';
import type { NamespaceSettings } from '../../../client/index.js';
import { callCommand, hasOwnOptions } from '../../../terminal/call.js';
import { CommandError, CommandExit } from '../../../terminal/exit-codes.js';
import { table } from '../../../terminal/output/table.js';
import { count, namespaceName } from '../../../terminal/parse.js';
import { withClient } from '../../../terminal/session.js';
import type { Terminal } from '../../../terminal/terminal.js';
import { mergeOption } from './layering.js';
import { type RemovalOptions, removeNamespace } from './remove-namespace.js';

interface Options extends Partial<Omit<NamespaceSettings, 'checkForm'>>, RemovalOptions {
  readonly checkSyntax?: boolean;
  readonly remove?: boolean;
}

export function namespaceCommand(terminal: Terminal): Command {
  return callCommand('namespace', 'show or change the settings of a namespace, or remove it')
    .argument('<namespace>', 'name of the namespace, such as prod', namespaceName)
    .option('--check-syntax', 'reject malformed JSON, YAML and TOML, even if no schema applies')
    .option('--no-check-syntax', 'accept any value if no schema applies')
    .option(
      '--approvals <n>',
      'number of approvals from other people that each change requires; 0 disables review',
      count,
    )
    .addOption(mergeOption('default merge rules for documents that become layered from now on'))
    .addOption(
      new Option('--remove', 'permanently remove the namespace and everything in it').conflicts([
        'checkSyntax',
        'approvals',
        'merge',
      ]),
    )
    .option('--keep-access', 'with --remove, keep the grants, tokens and webhook filters that name it')
    .option('--dry-run', 'with --remove, show what would be removed')
    .option('-y, --yes', 'with --remove, skip the confirmation prompt; required without a terminal')
    .addHelpText(
      'after',
      `
Only administrators can change the settings. Existing documents are not affected.

A removal also requires an administrator, and cannot be undone. It is rejected while the namespace has instances,
consumers, an open release, a freeze, or layers that other namespaces use. It also removes the grants inside
the namespace and its name from webhook filters, and any token, rule or webhook that names nothing else. Then it
lists what remains, such as wider grants.

Examples:
  quorate config namespace staging --check-syntax
  quorate config namespace prod --approvals 1
  quorate config namespace prod --merge spring
  quorate config namespace prod
  quorate config namespace pr-123 --remove`,
    )
    .action((namespace: string, { remove, dryRun, keepAccess, yes, ...options }: Options, self: Command) => {
      if (remove)
        return withClient(self, terminal, (session) =>
          removeNamespace(session, terminal, namespace, { dryRun, keepAccess, yes }),
        );
      if (dryRun || yes) throw new CommandError('--dry-run and --yes apply only to --remove', CommandExit.USAGE);
      if (keepAccess) throw new CommandError('--keep-access applies only to --remove', CommandExit.USAGE);
      return withClient(self, terminal, async ({ client: { config }, printResult }) => {
        const { checkSyntax, ...changes } = options;
        const settings = await (hasOwnOptions(options)
          ? config.putNamespace(namespace, { ...changes, checkForm: checkSyntax })
          : config.namespace(namespace));
        printResult({ namespace, ...settings }, () =>
          table(
            ['NAMESPACE', 'CHECK SYNTAX', 'APPROVALS', ...(settings.merge ? ['MERGE'] : [])],
            [
              [
                namespace,
                settings.checkForm ? 'yes' : 'no',
                settings.approvals,
                ...(settings.merge ? [settings.merge] : []),
              ],
            ],
          ),
        );
      });
    });
}
