/** An existing cluster without authentication keeps working when a new one with its settings would start closed. */
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import type { Finding } from '../../src/cli/doctor/findings.js';
import { TestCluster } from '../support/cluster.js';
import { quorate } from '../support/command.js';
import { freePort } from '../support/ports.js';

it('is a condition that fails doctor and blocks no wait, until "auth enable" or "auth: off"', async () => {
  const cluster = await TestCluster.start({ members: 1, tls: true });
  onTestFinished(() => cluster.stop());
  const cli = (line: string) => quorate(cluster, ...line.split(' '));
  const login = '--user root --password-file password';
  const kinds = async (flags = '') => {
    const { code, output } = await cli(`status --json --timeout 1m ${flags}`.trim());
    expect(code).toBe(0);
    return JSON.parse(output).conditions.map(({ kind }: { kind: string }) => kind);
  };
  const restart = async () => {
    await cluster.kill('n1');
    // Only the settings name an address beyond loopback. Nothing listens there or connects to it.
    cluster.boot('n1', { flags: ['--listen', '127.0.0.1'] });
    await cluster.client().config.put('prod/a', '1', { timeoutMs: 60_000 });
  };
  await cluster.client().config.put('prod/a', '1');
  expect(await kinds()).not.toContain('auth-disabled');

  const settings = readFileSync(cluster.settingsPath, 'utf8');
  writeFileSync(cluster.settingsPath, settings.replace('"peer"', `"zookeeper":"192.0.2.1:${await freePort()}","peer"`));
  await restart();
  expect(await kinds()).toContain('auth-disabled');
  const doctor = await cli('doctor --json --production --timeout 1m');
  const findings: Finding[] = JSON.parse(doctor.output).findings;
  expect(findings.filter(({ check }) => check === 'auth')).toMatchObject([{ state: 'failure' }]);
  expect((await cli('doctor --timeout 1m')).code).toBe(4);
  for (const line of ['cluster wait --timeout 1m', 'cluster restart --dry-run --timeout 1m -- true'])
    expect(await cli(line), line).toMatchObject({ code: 0 });

  writeFileSync(path.join(cluster.directory, 'password'), 'of the administrator', { mode: 0o600 });
  expect(await cli('auth enable --yes --new-password-file password')).toMatchObject({ code: 0 });
  expect(await kinds(login)).not.toContain('auth-disabled');
  expect(await cli(`auth disable --yes ${login}`)).toMatchObject({ code: 0 });
  expect(await kinds()).toContain('auth-disabled');
  appendFileSync(cluster.settingsPath, 'auth: off\n');
  await restart();
  expect(await kinds()).not.toContain('auth-disabled');
});
