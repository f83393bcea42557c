/** Podman with a store of its own, kept between runs: the images, containers and volumes of whoever runs the tests are not touched. */
import { homedir } from 'node:os';
import path from 'node:path';
import { type RunOptions, run } from '../compat/processes.js';

export const cache = path.join(process.env.XDG_CACHE_HOME ?? path.join(homedir(), '.cache'), 'quorate-deploy');

/** Debian with Node.js; and the same with systemd, sshd, libfaketime and a user `admin`. */
export const images = { base: 'localhost/quorate-base', machine: 'localhost/quorate-machine' } as const;

export const podmanEnvironment = {
  CONTAINERS_CONF: path.join(import.meta.dirname, 'containers.conf'),
  CONTAINERS_STORAGE_CONF: path.join(cache, 'storage.conf'),
};

export function podman(...line: string[]): Promise<string> {
  return succeed(['podman', ...line], { env: podmanEnvironment });
}

/** What a command prints. @throws when it fails */
export async function succeed(command: readonly string[], options?: RunOptions): Promise<string> {
  const { code, output, errors } = await run(command, options);
  if (code !== 0) throw new Error(`${command.join(' ')} ended with ${code}:\n${output}${errors}`);
  return output;
}
