import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { withNewKey } from '../../src/server/secrets/key-file.js';

/** Writes a master key named `fuzz` to the default location, so that secrets can be stored. Returns the file's path. */
export async function writeKeyFile(directory: string): Promise<string> {
  const file = path.join(directory, 'secrets.keys');
  await writeFile(file, withNewKey('', 'fuzz'), { mode: 0o600 });
  return file;
}
