import { chmodSync, chownSync, existsSync, realpathSync, statSync } from 'node:fs';
import path from 'node:path';
import { type Command, InvalidArgumentError } from 'commander';
import { describeFileError } from '../../../base/system/file-errors.js';
import { replaceFile } from '../../../base/system/replace-file.js';
import { syncDirectory } from '../../../base/system/sync-directory.js';
import { defaultKeyFile } from '../../../member/settings/schema.js';
import { loadSettings } from '../../../member/settings/settings.js';
import { masterKeyName, masterKeyNameRule, readKeyFile, withNewKey } from '../../../server/secrets/key-file.js';
import { formatOf, localCommand, printResult, settingsFileOf } from '../../../terminal/call.js';
import { CommandError, CommandExit } from '../../../terminal/exit-codes.js';
import { filePath } from '../../../terminal/parse.js';
import type { Terminal } from '../../../terminal/terminal.js';

export function keygenCommand(terminal: Terminal): Command {
  return localCommand('keygen', 'generate a master key and add it to a key file (works offline)')
    .argument('<name>', 'name of the new key', keyName)
    .option('--file <file>', `key file (default: the file named in the settings, or ${defaultKeyFile})`, filePath)
    .addHelpText(
      'after',
      `
Run this once, and copy the file to every member. Store a copy separately from your backups: without it, the
secrets in them cannot be decrypted.

Examples:
  quorate secrets keygen k1
  quorate secrets keygen k2 --file /etc/quorate/secrets.keys`,
    )
    .action(async (name: string, options: { file?: string }, command: Command) => {
      const file = options.file ?? keyFileOf(settingsFileOf(command));
      if (existsSync(file)) await addKey(realpathSync(file), name);
      else await write(file, withNewKey('', name));
      printResult(
        terminal,
        formatOf(command),
        { name, file },
        () =>
          `added the master key ${name} to ${file}; keep a copy in a safe place\nnext: copy this file to every member, then run "quorate secrets use ${name}"`,
      );
    });
}

function keyName(text: string): string {
  if (!masterKeyName.test(text)) throw new InvalidArgumentError(`A key name may have ${masterKeyNameRule}.`);
  return text;
}

function keyFileOf(settings: string): string {
  return existsSync(settings) ? loadSettings(settings).keyFile : path.resolve(settings, '..', defaultKeyFile);
}

async function addKey(file: string, name: string): Promise<void> {
  const { text, keys, problem } = readKeyFile(file);
  if (problem) throw new CommandError(problem);
  if (keys.some(({ id }) => id.name === name))
    throw new CommandError(
      `${file} already contains a key named ${name}: choose another name`,
      CommandExit.PRECONDITION,
    );
  const { uid, gid, mode } = statSync(file);
  await write(file, withNewKey(text, name));
  // Restore the owner and mode, so that the member can still read the file after root has added a key.
  chownSync(file, uid, gid);
  chmodSync(file, mode);
}

async function write(file: string, text: string): Promise<void> {
  try {
    await replaceFile(file, text);
    await syncDirectory(path.dirname(file));
  } catch (error) {
    throw new CommandError(`cannot write ${file} (${describeFileError(error)})`, CommandExit.USAGE);
  }
}
