import type { Command } from 'commander';
import { callCommand } from '../../call.js';
import { type DocumentName, documentName, positive } from '../../parse.js';
import { withClient } from '../../session.js';
import type { Terminal } from '../../terminal.js';

export function forgetCommand(terminal: Terminal): Command {
  return callCommand('redact', 'empty an older version, such as a secret that was published in the open')
    .argument('<document>', 'namespace/key', documentName)
    .requiredOption('--version <n>', 'the version; not one that is in force', positive)
    .addHelpText(
      'after',
      `
It cannot be undone, and is for administrators. History goes on showing who published the version, and when.

Example:
  quorate config redact prod/db/url --version 1`,
    )
    .action((name: DocumentName, { version }: { version: number }, command: Command) =>
      withClient(command, terminal, async ({ client, answer }) => {
        const forgotten = await client.config.forget(name, version);
        answer({ ...name, ...forgotten }, () => `${name.namespace}/${name.key}: version ${version} is forgotten`);
        terminal.complain(
          'warning: older revisions have it until "quorate cluster compact", the members\' files for longer, and backups for good: change the secret itself',
        );
      }),
    );
}
