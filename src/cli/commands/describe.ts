import { existsSync, readdirSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { type Command, InvalidArgumentError } from 'commander';
import { makeDirectorySync } from '../../base/system/make-directory.js';
import { checkNamespace, isName } from '../../core/model/validate.js';
import { Cluster } from '../../programs/apply/cluster.js';
import { Description } from '../../programs/apply/describe.js';
import { sortedSet } from '../../programs/apply/fields.js';
import { namespaceOf } from '../../programs/apply/kinds/names.js';
import { callCommand } from '../../terminal/call.js';
import { CommandError, CommandExit } from '../../terminal/exit-codes.js';
import { warn } from '../../terminal/folder/changes.js';
import { counted } from '../../terminal/output/table.js';
import { filePath, list } from '../../terminal/parse.js';
import { withClient } from '../../terminal/session.js';
import type { Terminal } from '../../terminal/terminal.js';

interface Options {
  readonly name?: string;
  readonly namespace?: readonly string[];
}

export function describeCommand(terminal: Terminal): Command {
  return callCommand('describe', 'write a directory for "quorate apply" from the running cluster')
    .argument('<directory>', 'new or empty directory', filePath)
    .option(
      '--name <name>',
      'name that identifies the directory in the cluster (default: its base name)',
      directoryName,
    )
    .option('--namespace <list>', 'describe only these namespaces, without roles, users, quotas and webhooks', list)
    .addHelpText(
      'after',
      `
Secret values are not written. The manifest names an environment variable for each one.

Examples:
  quorate describe shop
  quorate describe payments --namespace payments`,
    )
    .action((directory: string, options: Options, self: Command) => {
      const { name = path.basename(path.resolve(directory)), namespace: only } = options;
      if (!isName(name))
        throw new CommandError(`${name} is not a valid name: choose one with --name`, CommandExit.USAGE);
      if (existsSync(directory) && readdirSync(directory).some((file) => !file.startsWith('.')))
        throw new CommandError(`${directory} is not empty`, CommandExit.USAGE);
      for (const namespace of only ?? []) checkNamespace(namespace, '--namespace');
      return withClient(self, terminal, async (session) => {
        const cluster = await Cluster.of(session);
        const { files, documents, resources, variables } = await Description.of(cluster, name, only);
        const owned = (await cluster.directory(name)).resources.filter(
          (each) => !only || only.includes(namespaceOf(each.name)),
        );
        const owners = sortedSet(owned.map((each) => each.directory)).filter((owner) => owner !== name);
        warn(
          owners.map((owner) => `directory ${owner} owns some of these resources; "quorate plan" lists them`),
          terminal,
        );
        // The manifest is last, so an incomplete directory cannot be applied.
        for (const [file, content] of files) {
          makeDirectorySync(path.dirname(path.join(directory, file)));
          writeFileSync(path.join(directory, file), content, { flag: 'wx', mode: 0o600 });
        }
        session.printResult({ name, documents, resources, variables: [...variables] }, () =>
          [
            `${directory}: ${counted(documents, 'document')} and ${counted(resources, 'other resource')}`,
            ...(variables.size > 0
              ? ['Secrets come from these variables:', ...[...variables].map((each) => `  ${each}`)]
              : []),
          ].join('\n'),
        );
      });
    });
}

function directoryName(text: string): string {
  if (isName(text)) return text;
  throw new InvalidArgumentError('Expected ASCII letters, digits, ".", "_" and "-".');
}
