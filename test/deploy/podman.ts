/**
 * Podman with a separate store that is cached between runs, so the developer's own images, containers and volumes are
 * untouched.
 */
import { homedir } from 'node:os';
import path from 'node:path';
import { type RunOptions, run } from '../compat/processes.js';

export const cache = path.join(process.env.XDG_CACHE_HOME ?? path.join(homedir(), '.cache'), 'quorate-deploy');

/** `base` is Debian with Node.js. `machine` adds systemd, sshd, libfaketime and the user `admin`. */
export const images = { base: 'localhost/quorate-base', machine: 'localhost/quorate-machine' } as const;

export const podmanEnvironment = {
  CONTAINERS_CONF: path.join(import.meta.dirname, 'containers.conf'),
  CONTAINERS_STORAGE_CONF: path.join(cache, 'storage.conf'),
};

export function podman(...line: string[]): Promise<string> {
  return succeed(['podman', ...line], { env: podmanEnvironment });
}

/** Returns a command's standard output. @throws if the command fails */
export async function succeed(command: readonly string[], options?: RunOptions): Promise<string> {
  const { code, output, errors } = await run(command, options);
  if (code !== 0) throw new Error(`${command.join(' ')} exited with ${code}:\n${output}${errors}`);
  return output;
}
