/** Builds quorate.tar.gz: the server, the CLI and their dependencies, for hosts that have Node.js but no npm. */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { manifest, root } from './project.mjs';
import { shippedFiles } from './shipped.mjs';

const { packages } = JSON.parse(readFileSync(path.join(root, 'package-lock.json'), 'utf8'));
const folder = `quorate-${manifest.version}`;
const archive = path.resolve(process.argv[2] ?? path.join(root, 'quorate.tar.gz'));

const own = ['package.json', 'LICENSE', 'bin', 'proto', 'deploy', 'docs', 'cluster.yml'];
const built = shippedFiles().map((file) => `dist/${file}`);
// Nested packages are included with their parents.
const needed = Object.entries(packages)
  .filter(([place, { dev, optional }]) => place.lastIndexOf('node_modules/') === 0 && !dev && !optional)
  .map(([place]) => place);
const unused = ['*.map', '*.ts', '*.mts', '*.cts', 'classic-level/deps'];

// The files belong to root. The bsdtar of macOS and Windows has other options for that than GNU tar, and would also
// store extended attributes, which GNU tar warns about when it unpacks them.
const isBsdTar = execFileSync('tar', ['--version'], { encoding: 'utf8' }).includes('bsdtar');
const metadata = isBsdTar ? ['--uid', '0', '--gid', '0', '--no-xattrs'] : ['--owner=0', '--group=0'];

// A link adds the top-level directory, because the two tars have no common option for that.
const scratch = mkdtempSync(path.join(tmpdir(), 'quorate-'));
try {
  symlinkSync(root, path.join(scratch, folder), 'junction');
  const options = [...metadata, '--numeric-owner', ...unused.map((pattern) => `--exclude=${pattern}`)];
  execFileSync('tar', ['-czf', archive, ...options, '-T', '-'], {
    cwd: scratch,
    input: [...own, ...built, ...needed].map((file) => `${folder}/${file}\n`).join(''),
    // Keeps macOS from adding a `._` file for each file that has metadata.
    env: { ...process.env, COPYFILE_DISABLE: '1' },
  });
} finally {
  rmSync(scratch, { recursive: true });
}
console.log(`${path.basename(archive)}  unpacks to ${folder}/`);
