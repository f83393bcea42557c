/** The CLI and `apply` do what their previews and arguments say. */
import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { failure, inEmptyFolder, manifest, startSite, write } from '../programs/apply/fixture.js';

it('shows the merge that the rollback of a layered document will publish', async () => {
  const { config, unchanged } = await startSite();
  await config.put('prod/base.yaml', 'host: old\n');
  await config.put('prod/app.yaml', 'pool: 1\n', { layers: ['prod/base.yaml'] });
  await config.put('prod/app.yaml', 'pool: 2\n', { part: 'own' });
  await config.put('prod/base.yaml', 'host: new\n');
  const own = await unchanged('config rollback prod/app.yaml --to 1 --dry-run --diff');
  expect(own.output).toContain('+pool: 1');
  expect(own.output).not.toContain('host: old');
  const layer = await unchanged('config rollback prod/base.yaml --to 1 --dry-run --diff');
  expect(layer.output).toMatch(/follow its layers.*\+host: old/s);
});

it('rejects a list of keys that would be granted as a range, and keeps a stored range editable', async () => {
  inEmptyFolder();
  const { client, quorate, unchanged, converge } = await startSite();
  const range = 'key read apps/, web/';
  await client.auth.addRole('old', [range]);
  write(manifest(`roles: { web: { grants: ["${range}"] } }`));
  for (const line of [
    'grant old key write apps/, web/',
    `role add web --grant '${range}'`,
    `token create ci --grant '${range}'`,
    `service account prod/web --grant '${range}'`,
    `who-can ${range}`,
    'apply shop --yes',
  ])
    expect(await unchanged(line), line).toMatchObject(failure(expect.toSatisfy(Boolean), '%2C'));

  expect(await quorate('describe described')).toMatchObject({ code: 0 });
  expect(readFileSync('described/quorate.yaml', 'utf8')).toContain('key read apps/%2C web/');
  write(manifest('roles: { web: { grants: ["key read apps/%2C web/"] } }'));
  await converge();
  for (const line of ['grant old metrics', `revoke old ${range}`])
    expect(await quorate(line)).toMatchObject({ code: 0 });
  expect(await client.auth.roles()).toEqual(
    expect.arrayContaining([
      { name: 'old', grants: ['metrics'] },
      { name: 'web', grants: [range] },
    ]),
  );
});
