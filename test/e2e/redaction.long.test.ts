/** A marker goes through every feature that copies or quotes a document, and is in no backup after a redaction. */
import { hash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { z } from 'zod';
import { connect } from '../../src/client/index.js';
import { runCli } from '../cli/run-cli.js';
import { TestCluster } from '../support/cluster.js';

it('leaves no copy of a redacted value in a new backup', async () => {
  const cluster = await TestCluster.start({ members: 1 });
  onTestFinished(() => cluster.stop());
  const client = cluster.client();
  const { config } = client;
  const quorate = async (line: string) => {
    const ran = await runCli(line, { endpoints: cluster.endpoints });
    expect(ran.code, `${line}: ${ran.errors}`).toBe(0);
    return ran;
  };
  const features = ['rejected', 'repeated', 'layer', 'own'] as const;
  const marked = (feature: (typeof features)[number]) => JSON.stringify({ password: `marker-${feature}` });
  const clean = '{"password":"none"}';
  async function leaks(file: string): Promise<string[]> {
    await quorate(`snapshot save ${path.join(cluster.directory, file)}`);
    const backup = readFileSync(path.join(cluster.directory, file));
    return features.filter(
      (each) => backup.includes(`marker-${each}`) || backup.includes(hash('sha256', marked(each))),
    );
  }
  // The events of a webhook that fails wait in the cluster.
  await quorate(`webhook add failing http://${cluster.member('n1').client}/no-such-route`);
  // A compaction needs several log entries to get past these keys.
  const filler = client.bulk();
  for (let at = 0; at < 10_000; at++) await filler.put(`/a/${at}`, '');
  await filler.end();

  // A consumer quotes the canary version. So do the errors about publishing it again, and a proposal that they stop.
  await config.put('prod/app.json', clean);
  const schema = z.object({
    password: z.string().refine((text) => text === 'none', { error: ({ input }) => `bad ${input}` }),
  });
  const consumer = connect({ endpoints: cluster.endpoints, consumer: { name: 'web' } });
  onTestFinished(() => consumer.close());
  await consumer.config.bind('prod', { key: 'app.json' }, schema).ready();
  const release = await config.release('prod/app.json', marked('rejected'), { steps: [{ count: 1 }] });
  expect(await release.ended()).toMatchObject({ state: 'TAKEN_BACK', why: expect.stringContaining('marker-rejected') });
  await consumer.close();
  await expect(config.put('prod/app.json', marked('rejected'))).rejects.toMatchObject({
    reason: 'TAKEN_BACK',
    message: expect.stringContaining('marker-rejected'),
  });
  const bulk = client.bulk();
  await bulk.publish('prod/app.json', marked('rejected'));
  await expect(bulk.end()).rejects.toMatchObject({ reason: 'TAKEN_BACK' });

  // A copy, a rollback, the revert of a temporary change, and a proposal publish a value again.
  const repeated = 'staging/db.json';
  await config.put(repeated, marked('repeated'));
  await config.copy('staging', 'prod', [{ key: 'db.json' }]);
  await config.put(repeated, clean);
  await config.rollback(repeated, 1);
  const temporary = await config.proposals.propose([{ name: repeated, put: clean }], { until: '+1h' });
  await quorate(`config withdraw ${temporary.id}`);
  for (const name of [repeated, 'prod/db.json']) await config.put(name, clean);
  const scheduled = await config.proposals.propose([{ name: repeated, put: marked('repeated') }], { at: '+1h' });

  // A layer reaches the dependents of its dependents, and one that has been deleted since.
  await config.put('base/all.json', marked('layer'));
  await config.put('team/mid.json', { a: 1 }, { layers: ['base/all.json'] });
  for (const name of ['team/top.json', 'team/gone.json'])
    await config.put(name, { b: 1 }, { layers: ['team/mid.json'] });
  await config.delete('team/gone.json');
  await config.put('base/all.json', clean);

  // Each change of a layer repeats a document's own values.
  await config.put('team/own.json', marked('own'), { layers: ['base/all.json'] });
  await config.put('base/all.json', { more: 1 });
  await config.put('team/own.json', clean, { layers: ['base/all.json'] });

  expect(await leaks('before')).toEqual(features);
  // The member finds former dependents from what it has loaded, too.
  await cluster.signal('n1', 'SIGTERM');
  cluster.boot('n1');
  await cluster.leader();
  for (const name of ['base/all.json', 'team/own.json']) await quorate(`config redact ${name} --version 1`);
  await quorate('config redact prod/app.json --version 2');
  const { errors } = await quorate(`config redact ${repeated} --version 1`);
  const listed = errors.match(/(?<=run: quorate ).*/g) ?? [];
  expect(listed).toEqual(['config redact prod/db.json --version 1', `config withdraw ${scheduled.id}`]);
  for (const line of listed) await quorate(line);
  await quorate('cluster compact');
  expect(await leaks('after')).toEqual([]);
  expect(await config.releases.get(release)).toMatchObject({ why: expect.stringContaining('rejected') });
});
