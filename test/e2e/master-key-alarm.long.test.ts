import { chmodSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { withNewKey } from '../../src/server/secrets/key-file.js';
import { TestCluster } from '../support/cluster.js';
import { quorate } from '../support/command.js';
import { until } from '../support/until.js';

it('status and doctor report a replaced member that lacks the master key, until it has the key', async () => {
  const cluster = await TestCluster.start({ timers: 'default' });
  onTestFinished(() => cluster.stop());
  const file = (name: string) => path.join(cluster.directory, name);
  const write = (name: string, text: string) => writeFileSync(file(name), text, { mode: 0o600 });
  const keys = withNewKey('', 'k1');
  write('secrets.keys', keys);
  write('password', 'correct horse');
  const client = cluster.client();
  await client.secrets.use('k1');
  await client.config.put('prod/password', 'hunter2', { secret: true });
  await client.auth.enable('root', 'correct horse');
  const asRoot = (...line: string[]) => quorate(cluster, ...line, '--user', 'root', '--password-file', 'password');
  const untilStatus = (pattern: RegExp) =>
    until(`status matches ${pattern}`, async () => {
      const { output } = await asRoot('status', '--json');
      return pattern.test(output) && output;
    });

  // A follower, because status takes most alarms from the leader.
  const { leader } = JSON.parse(await untilStatus(/"leader": ?"n/));
  const [name = ''] = cluster.others(leader);
  await cluster.kill(name);
  await cluster.removeData(name);
  write('other.yml', `${readFileSync(cluster.settingsPath, 'utf8')}secrets: { keys: other.keys }\n`);
  cluster.boot(name, { flags: ['--settings', file('other.yml')] });

  const { alarms } = JSON.parse(await untilStatus(/masterkey/));
  expect(alarms).toMatchObject([{ kind: 'masterkey', member: name }]);
  expect(alarms[0].message).toContain(`${name} does not have master key k1 (its key file is missing or unusable)`);
  expect(alarms[0].message).not.toContain(cluster.directory);
  // Only the alarms `history` and `corrupt` change the exit code.
  expect(await asRoot('status', '--timeout', '30s')).toMatchObject({ code: 0 });
  const doctor = await asRoot('doctor');
  expect(doctor.code).toBe(4);
  expect(doctor.output).toMatch(new RegExp(`failure +members +${name} +alarm masterkey`));

  write('other.keys', withNewKey('', 'k1'));
  await untilStatus(/it has a different key of that name/);
  write('other.keys', keys);
  await untilStatus(/"alarms": ?\[\]/);
  chmodSync(file('other.keys'), 0o644);
  await untilStatus(/missing or unusable/);
});

it('an older master key is needed only while it wraps a data key', async () => {
  const cluster = await TestCluster.start({ members: 1 });
  onTestFinished(() => cluster.stop());
  const write = (...keys: string[]) => {
    rmSync(path.join(cluster.directory, 'secrets.keys'), { force: true });
    writeFileSync(path.join(cluster.directory, 'secrets.keys'), keys.join(''), { mode: 0o600 });
  };
  const [k1, k2] = [withNewKey('', 'k1'), withNewKey('', 'k2')];
  const client = cluster.client();
  const untilMissing = (names: string) =>
    until(`the missing keys are "${names}"`, async () => {
      const [alarm] = (await client.cluster.status()).alarms;
      return (/master key (k\d(?:, k\d)*)/.exec(alarm?.message ?? '')?.[1] ?? '') === names;
    });
  write(k1);
  await client.secrets.use('k1');
  await client.config.put('prod/password', 'hunter2', { secret: true });
  write(k2);
  await client.secrets.use('k2');
  await untilMissing('k1');
  write();
  await untilMissing('k2, k1');
  write(k1, k2);
  await client.secrets.use('k2');
  await untilMissing('');
  write();
  await untilMissing('k2');
});
