import type { Command } from 'commander';
import { copyText } from '../../../base/documents/value-copy.js';
import { callCommand } from '../../../terminal/call.js';
import { counted, escapeControls } from '../../../terminal/output/table.js';
import { type DocumentName, documentName, positive } from '../../../terminal/parse.js';
import { withClient } from '../../../terminal/session.js';
import type { Terminal } from '../../../terminal/terminal.js';

export function redactCommand(terminal: Terminal): Command {
  return callCommand('redact', 'erase the value of an old version, such as a secret that was published in plain text')
    .argument('<document>', 'document name (namespace/key)', documentName)
    .requiredOption('--version <n>', 'version to redact; it must not be in use', positive)
    .addHelpText(
      'after',
      `
This cannot be undone, and requires an administrator. The history still shows who published the version and
when.

Rollbacks of the version, and versions that were merged from it, are redacted too unless they are in use. Those
in use, and other versions with the same key and value, stay and are listed with the command that removes them.

Example:
  quorate config redact prod/db/url --version 1`,
    )
    .action((name: DocumentName, { version }: { version: number }, command: Command) =>
      withClient(command, terminal, async ({ client, printResult }) => {
        const redacted = await client.config.redact(name, version);
        printResult({ ...name, ...redacted }, () => `${name.namespace}/${name.key}: version ${version} is redacted`);
        for (const copy of redacted.copies ?? [])
          terminal.writeError(escapeControls(`${copy.redacted ? '' : 'warning: '}${copyText(copy)}`));
        if (redacted.unlistedCopies)
          terminal.writeError(`and ${counted(redacted.unlistedCopies, 'more copy', 'more copies')}`);
        terminal.writeError(
          'warning: the value remains in older revisions until "quorate cluster compact", in the members\' data files for longer, and in existing backups permanently: rotate the secret',
        );
      }),
    );
}
