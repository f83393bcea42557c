import { chmodSync, chownSync, existsSync, realpathSync, statSync } from 'node:fs';
import path from 'node:path';
import { type Command, InvalidArgumentError } from 'commander';
import { replaceFile } from '../../../base/replace-file.js';
import { syncDirectory } from '../../../base/sync-directory.js';
import { defaultKeyFile } from '../../../member/settings/schema.js';
import { loadSettings } from '../../../member/settings/settings.js';
import { masterKeyName, masterKeyNameRule, readKeyFile, withNewKey } from '../../../server/secrets/key-file.js';
import { answer, formatOf, localCommand, settingsFileOf } from '../../call.js';
import { CommandError, CommandExit } from '../../exit-codes.js';
import { filePath } from '../../parse.js';
import type { Terminal } from '../../terminal.js';

export function keygenCommand(terminal: Terminal): Command {
  return localCommand('keygen', 'add a new master key to a key file; no cluster is needed')
    .argument('<name>', 'of the key', keyName)
    .option('--file <file>', `the key file (default: that of the settings, or else ${defaultKeyFile})`, filePath)
    .addHelpText(
      'after',
      `
Run it once, and copy the file to every member. Keep a copy apart from your snapshots: without it their secrets are lost.

Examples:
  quorate secrets keygen k1
  quorate secrets keygen k2 --file /etc/quorate/secrets.keys`,
    )
    .action(async (name: string, options: { file?: string }, command: Command) => {
      const file = options.file ?? keyFileOf(settingsFileOf(command));
      if (existsSync(file)) await addKey(realpathSync(file), name);
      else await write(file, withNewKey('', name));
      answer(
        terminal,
        formatOf(command),
        { name, file },
        () =>
          `${file} has the master key ${name}; keep a copy in a safe place\nnext: give every member this file, then "quorate secrets use ${name}"`,
      );
    });
}

function keyName(text: string): string {
  if (!masterKeyName.test(text)) throw new InvalidArgumentError(`A name has ${masterKeyNameRule}.`);
  return text;
}

function keyFileOf(settings: string): string {
  return existsSync(settings) ? loadSettings(settings).keyFile : path.resolve(settings, '..', defaultKeyFile);
}

async function addKey(file: string, name: string): Promise<void> {
  const { text, keys, problem } = readKeyFile(file);
  if (problem) throw new CommandError(problem);
  if (keys.some(({ id }) => id.name === name))
    throw new CommandError(`${file} has a key ${name} already: choose another name`, CommandExit.PRECONDITION);
  const { uid, gid, mode } = statSync(file);
  await write(file, withNewKey(text, name));
  // The member must still be able to read it after root has added a key.
  chownSync(file, uid, gid);
  chmodSync(file, mode);
}

async function write(file: string, text: string): Promise<void> {
  try {
    await replaceFile(file, text);
    await syncDirectory(path.dirname(file));
  } catch (error) {
    throw new CommandError(`${file} cannot be written (${(error as NodeJS.ErrnoException).code})`, CommandExit.USAGE);
  }
}
