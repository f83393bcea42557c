/** Real members and commands under an emulation of Windows and macOS (test/support/emulated-platform.mjs). */
import { spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { describe, expect, it, onTestFailed, onTestFinished } from 'vitest';
import { TestCluster } from '../support/cluster.js';
import { RunningCommand } from '../support/command.js';
import { until } from '../support/until.js';

const main = fileURLToPath(new URL('../../dist/cli/main.js', import.meta.url));

async function emulate(platform: string) {
  const preload = new URL(`../support/emulated-platform.mjs?${platform}`, import.meta.url);
  const cluster = await TestCluster.prepare({ members: 1, settings: 'audit: { mode: always }' });
  onTestFinished(() => cluster.stop());
  onTestFailed(() => console.error(cluster.output('n1')));
  const start = (...line: string[]) => {
    const child = spawn(process.execPath, ['--import', preload.href, main, ...line], {
      cwd: cluster.directory,
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    const running = new RunningCommand(child);
    onTestFinished(async () => {
      running.signal('SIGTERM');
      await running.ended();
    });
    return running;
  };
  const quorate = async (line: string) => {
    const { code, output, errors } = await start(...line.split(' ')).ended();
    expect(code, `${line}: ${errors}`).toBe(0);
    return output;
  };
  const boot = async () => {
    cluster.boot('n1', { preload });
    await cluster.leader();
  };
  const file = (name: string) => path.join(cluster.directory, name);
  return { cluster, start, quorate, boot, file };
}

describe.runIf(process.platform === 'linux').each(['win32', 'darwin'])('on emulated %s', (platform) => {
  it('a member rotates its logs, repairs its files, and is backed up and restored', async () => {
    const { cluster, quorate, boot, file } = await emulate(platform);
    await quorate('secrets keygen k1');
    await boot();
    const client = cluster.client();
    await client.secrets.use('k1');
    await client.config.put('prod/password', 'hunter2', { secret: true });
    const data = cluster.dataDirectory('n1');
    const newestLog = () => Math.max(...readdirSync(data).map((name) => Number(/^(\d+)\.log$/.exec(name)?.[1] ?? 0)));
    for (let rotations = 0, log = newestLog(); rotations < 3; log = newestLog()) {
      await client.config.put('prod/large', randomBytes(200_000).toString('hex'));
      // Leave time for the unsynced batch that applies the write. The old log is synced only if it ends with one.
      await pause(40);
      if (newestLog() > log) rotations++;
    }
    await quorate('snapshot save backup.snapshot');
    expect(await cluster.signal('n1', 'SIGTERM')).toBe(0);

    rmSync(path.join(data, 'CURRENT'));
    await boot();
    expect((await client.config.get('prod/password'))?.text()).toBe('hunter2');
    await cluster.kill('n1');
    expect(cluster.output('n1')).not.toMatch(/"level":(?:"error"|50)|emulated/);

    await cluster.removeData('n1');
    const settings = readFileSync(file('cluster.yml'), 'utf8').replace('cluster: test', 'cluster: restored');
    writeFileSync(file('cluster.yml'), settings.replaceAll('\n', '\r\n'));
    await quorate('snapshot restore backup.snapshot');
    await boot();
    expect((await cluster.client().config.get('prod/password'))?.text()).toBe('hunter2');
  });

  it('"up" stops its members gracefully, and their files are not read while they run', async () => {
    const { start } = await emulate(platform);
    const up = start('up');
    await until('the cluster is ready', () => up.output.includes('ready:'));
    if (platform === 'win32')
      expect((await start('data', 'check', 'data/n1').ended()).errors).toContain('is in use by a running member');
    up.signal('SIGINT');
    const { code, output } = await up.ended();
    expect(code).toBe(0);
    expect(output).toContain('"msg":"stopped"');
  });
});

describe.runIf(process.platform === 'linux')('on emulated win32', () => {
  it('"run" survives a resized terminal, which Windows cannot signal to the program', async () => {
    const { start, boot, file } = await emulate('win32');
    await boot();
    const script = "console.log('started'); setInterval(() => fs.existsSync('done') && process.exit(7), 20)";
    const run = start('run', '--service', 'web', '--port', '1', '--', process.execPath, '-e', script);
    await until('the program runs', () => run.output.includes('started'));
    run.signal('SIGWINCH');
    writeFileSync(file('done'), '');
    expect((await run.ended()).code).toBe(7);
  });
});
