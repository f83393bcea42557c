/** The locations of the programs that `npm run verify -- all` installs without the system's package manager. */
import { homedir } from 'node:os';
import path from 'node:path';

const caches = process.env.XDG_CACHE_HOME || path.join(homedir(), '.cache');
const cache = path.join(caches, 'quorate-verify');

export const condaPrefix = path.join(cache, 'conda');
export const envoyPrefix = path.join(cache, 'envoy');
export const helm3Prefix = path.join(cache, 'helm3');
export const keycloakPrefix = path.join(cache, 'keycloak');
export const python314Prefix = path.join(cache, 'python3.14');

/** Under root, Patroni runs as `nobody`, who cannot read root's home directory. */
export const patroniPrefix = process.getuid?.() === 0 ? '/var/cache/quorate-patroni' : path.join(cache, 'patroni');

/** .ci/install-go fills this directory if the host's Go is missing or too old, so it goes first in PATH. */
export const goDirectory = path.join(caches, 'quorate-go/bin');

/** Directories to append to PATH. Debian installs servers in sbin, which is not on an ordinary user's PATH. */
export const programDirectories = [
  '/usr/sbin',
  path.join(condaPrefix, 'bin'),
  path.join(envoyPrefix, 'bin'),
  path.join(patroniPrefix, 'bin'),
  path.join(python314Prefix, 'bin'),
];
