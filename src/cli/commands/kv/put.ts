import type { Command } from 'commander';
import { callCommand } from '../../../terminal/call.js';
import { CommandError, CommandExit } from '../../../terminal/exit-codes.js';
import { isBlank } from '../../../terminal/files/syntax.js';
import { lossOf, uncheckedOption } from '../../../terminal/files/value-check.js';
import { filePath, rawKey } from '../../../terminal/parse.js';
import { withClient } from '../../../terminal/session.js';
import type { Terminal } from '../../../terminal/terminal.js';
import { bytesOf, isLiteral } from '../config/content-options.js';
import { KeyClient } from './key-client.js';
import { keyText, nameJson } from './key-format.js';
import { hexOption, ifRevisionOption, type KeyOptions, keyOf } from './key-options.js';

interface PutOptions extends KeyOptions {
  readonly file?: string;
  readonly unchecked?: boolean;
}

export function putCommand(terminal: Terminal): Command {
  return callCommand('put', 'create a raw key or replace its value')
    .argument('<key>', 'the key', rawKey)
    .argument('[value]', 'the value, or - to read it from standard input')
    .option('--file <file>', 'read the value from a file', filePath)
    .addOption(ifRevisionOption('write only if the key was last written at this revision; 0 if it must not exist'))
    .addOption(hexOption())
    .addOption(uncheckedOption('let an empty file or pipe replace a value'))
    .addHelpText(
      'after',
      `
The value is stored byte for byte. An existing key keeps its lease, its Consul flags and lock, and its znode metadata.
Consul clients see the keys that do not start with a slash, and ZooKeeper clients those that do.
Put a value that starts with a dash after --: quorate kv put apps/web/flags -- -v

Examples:
  quorate kv put apps/web/color blue
  quorate kv put /apps/web/settings --file app.json
  quorate kv put apps/web/owner ann --if-revision 0`,
    )
    .action(async (text: string, given: string | undefined, options: PutOptions, self: Command) => {
      const key = keyOf(text, options);
      const value = await bytesOf(given, options.file, terminal);
      await withClient(self, terminal, async ({ connection, printResult }) => {
        const client = new KeyClient(connection);
        if (!options.unchecked && !isLiteral(given) && options.ifRevision !== 0 && isBlank(value))
          await checkNoLoss(client, key);
        const { header } = await client.put({ key, value, ifRevision: options.ifRevision });
        const revision = header?.revision;
        printResult({ ...nameJson(key), revision }, () => `${keyText(key)}: revision ${revision}`);
      });
    });
}

async function checkNoLoss(client: KeyClient, key: Buffer): Promise<void> {
  const bytes = await client.read(key);
  const loss = await lossOf({ replaced: async () => (Buffer.isBuffer(bytes) ? { bytes, contentType: '' } : bytes) });
  if (loss)
    throw new CommandError(
      `${keyText(key)} was not written: the input is empty, and ${loss}; add --unchecked if that is intended`,
      CommandExit.PRECONDITION,
    );
}
