/** Runs `biome check`, and fails on notices too. Biome itself can only fail on warnings and errors. */
import { spawnSync } from 'node:child_process';
import { createRequire } from 'node:module';

const biome = createRequire(import.meta.url).resolve('@biomejs/biome/bin/biome');
const line = [biome, 'check', '--error-on-warnings', ...process.argv.slice(2)];
// Diagnostics go to standard error, and their counts to standard output.
const { status, stdout } = spawnSync(process.execPath, line, {
  stdio: ['ignore', 'pipe', 'inherit'],
  encoding: 'utf8',
});
process.stdout.write(stdout);
const hasNotices = /Found \d+ infos?\./.test(stdout);
if (hasNotices) console.error('error: Biome printed notices; fix them, or turn their rule off in biome.json');
process.exitCode = status === 0 && !hasNotices ? 0 : 1;
