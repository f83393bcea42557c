/**
 * Builds quorate.tar.gz: the built CLI with its dependencies, so that a host needs only Node.js, not npm or a registry.
 */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { fileURLToPath } from 'node:url';

const root = fileURLToPath(new URL('..', import.meta.url));
const { version, packages } = JSON.parse(readFileSync(path.join(root, 'package-lock.json'), 'utf8'));
const folder = `quorate-${version}`;

const own = ['package.json', 'LICENSE', 'dist', 'proto', 'deploy', 'docs', 'cluster.yml'];
// Nested packages are included with their parents.
const needed = Object.entries(packages)
  .filter(([place, { dev, optional }]) => place.lastIndexOf('node_modules/') === 0 && !dev && !optional)
  .map(([place]) => place);
const unused = ['*.map', '*.ts', '*.mts', '*.cts', '.tsbuildinfo', 'classic-level/deps'];

// Use a symlink for the archive's top-level directory, because GNU tar and BSD tar have no common option for a prefix.
const scratch = mkdtempSync(path.join(tmpdir(), 'quorate-'));
try {
  symlinkSync(root, path.join(scratch, folder));
  const options = ['--owner=0', '--group=0', ...unused.map((pattern) => `--exclude=${pattern}`)];
  const files = [...own, ...needed].map((file) => `${folder}/${file}`);
  execFileSync('tar', ['-czf', path.join(root, 'quorate.tar.gz'), ...options, ...files], { cwd: scratch });
} finally {
  rmSync(scratch, { recursive: true });
}
console.log(`quorate.tar.gz  unpacks to ${folder}/`);
