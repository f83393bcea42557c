import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmdirSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';

/** Whether tests can mount a small tmpfs, which needs Linux and root. */
export const canMount = (() => {
  const directory = mkdtempSync(path.join(tmpdir(), 'quorate-mount-'));
  const isMounted = spawnSync('mount', ['-t', 'tmpfs', 'none', directory]).status === 0;
  if (isMounted) spawnSync('umount', [directory]);
  rmdirSync(directory);
  return isMounted;
})();
