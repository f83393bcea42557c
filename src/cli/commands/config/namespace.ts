import type { Command } from 'commander';
import type { NamespaceSettings } from '../../../client/index.js';
import { callCommand, hasOwnOptions } from '../../call.js';
import { count, namespaceName } from '../../parse.js';
import { RenamedOption } from '../../renamed-option.js';
import { withClient } from '../../session.js';
import { table } from '../../table.js';
import type { Terminal } from '../../terminal.js';
import { mergeOption } from './layering.js';

export function namespaceCommand(terminal: Terminal): Command {
  return callCommand('namespace', 'show or change what holds for all documents of a namespace')
    .argument('<namespace>', 'such as prod', namespaceName)
    .addOption(
      new RenamedOption(
        '--check-syntax',
        '--check-form',
        'reject malformed JSON, YAML and TOML, even if no schema applies',
      ),
    )
    .addOption(new RenamedOption('--no-check-syntax', '--no-check-form', 'accept any value if no schema applies'))
    .option('--approvals <n>', 'every change needs the approval of so many other people; 0: of none', count)
    .addOption(mergeOption('the merge rules of documents that get their first layers from now on'))
    .addHelpText(
      'after',
      `
Only administrators change the settings. Documents that are there stay as they are.

Examples:
  quorate config namespace staging --check-syntax
  quorate config namespace prod --approvals 1
  quorate config namespace prod --merge spring
  quorate config namespace prod`,
    )
    .action((namespace: string, options: Partial<NamespaceSettings>, self: Command) =>
      withClient(self, terminal, async ({ client: { config }, answer }) => {
        const settings = await (hasOwnOptions(options)
          ? config.putNamespace(namespace, options)
          : config.namespace(namespace));
        answer({ namespace, ...settings }, () =>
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
      }),
    );
}
