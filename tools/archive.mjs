/** Makes quorate.tar.gz: the built command with the packages that it needs, so that a machine needs Node.js, and neither npm nor a registry. */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { fileURLToPath } from 'node:url';

const root = fileURLToPath(new URL('..', import.meta.url));
const { version, packages } = JSON.parse(readFileSync(path.join(root, 'package-lock.json'), 'utf8'));
const folder = `quorate-${version}`;

const own = ['package.json', 'LICENSE', 'dist', 'proto', 'deploy', 'docs', 'cluster.yml'];
// Packages within packages come with those.
const needed = Object.entries(packages)
  .filter(([place, { dev, optional }]) => place.lastIndexOf('node_modules/') === 0 && !dev && !optional)
  .map(([place]) => place);
const unused = ['*.map', '*.ts', '*.mts', '*.cts', '.tsbuildinfo', 'classic-level/deps'];

// A link gives the files their folder: GNU's tar and BSD's have no option for that in common.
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
