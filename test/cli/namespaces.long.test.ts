/** Commands that work across namespaces, and suggestions for misspelled names. */
import { describe, expect, it } from 'vitest';
import { nearestName } from '../../src/base/text/nearest-name.js';
import { document, publish } from '../core/machine/builders.js';
import { configMember } from '../server/config/config-member.js';
import { secret, startMember } from '../server/secrets/fixture.js';

async function shop() {
  const member = await startMember();
  const values = {
    'staging/web/limits': 'limit: 20\n',
    'prod/web/limits': 'limit: 10\n',
    'staging/web/motd': 'hello',
    'staging/webshop': 'same',
    'prod/webshop': 'same',
    'prod/old': 'old',
  };
  await member.config.publish(Object.entries(values).map(([name, put]) => ({ name, put })));
  for (const namespace of ['staging', 'prod'])
    await member.config.put(`${namespace}/password`, `of ${namespace}`, secret);
  return member;
}

describe('config diff and config copy', () => {
  it('show the differences without printing a secret', async () => {
    const { command } = await shop();
    expect((await command('config diff staging prod')).output).toBe(`--- staging/web/limits version 1
+++ prod/web/limits version 1
@@ -1 +1 @@
-limit: 20
+limit: 10

KEY         STATE            NOTES
old         only in prod     -
password    different        secret
web/limits  different        -
web/motd    only in staging  -
2 different, 1 only in staging, 1 only in prod, 1 identical
`);
    for (const selection of ['staging prod web', 'staging/web prod', 'staging/web/ prod/web/'])
      expect(JSON.parse((await command(`config diff ${selection} --json`)).output)).toMatchObject({
        identical: 0,
        documents: [{ key: 'web/limits', diff: { of: 'value', lines: [{ kind: 'removed' }, { kind: 'added' }] } }, {}],
      });
    expect((await command('config diff staging prod webshop')).output).toBe('no differences in 1 document\n');
  });

  it('copy secrets and delete documents only on request', async () => {
    const { command, config, replica } = await shop();
    const before = replica.machine.revision;
    expect((await command('config copy staging prod --dry-run')).output).toMatch(
      /^keep +prod\/old .*\nskip +prod\/password .*\nchange +prod\/web\/limits\n.*-limit: 10\n\+limit: 20\nadd +prod\/web\/motd\n2 changes would be published\n$/s,
    );
    expect(replica.machine.revision).toBe(before);
    const { output } = await command('config copy staging prod --yes');
    expect(output).toContain(`2 changes published in revision ${before + 1}`);
    expect(output).not.toContain('limit: 20');
    expect((await command('config copy staging prod')).output).toContain('nothing to copy');
    expect((await command('config copy staging prod old password --delete --yes')).output).not.toContain('of staging');
    expect(await config.compare('staging', 'prod')).toMatchObject({ documents: [], identical: 4 });
  });

  it('do not empty the target if the source is misspelled', async () => {
    const { command, replica } = await shop();
    const before = replica.machine.revision;
    for (const keys of ['', ' web'])
      expect(await command(`config copy stagin prod${keys} --delete --yes`)).toMatchObject({
        code: 3,
        errors: expect.stringContaining('Did you mean staging?'),
      });
    expect(replica.machine.revision).toBe(before);
  });

  it('preview what each layer mode writes', async () => {
    const { command, config } = await startMember();
    for (const name of ['staging/base.yaml', 'prod/base.yaml']) await config.put(name, `from: ${name}\n`);
    await config.put('staging/app.yaml', 'a: 2\n', { layers: ['staging/base.yaml'] });
    await config.put('prod/app.yaml', 'a: 1\n');
    const preview = async (mode: string) =>
      (await command(`config copy staging prod app.yaml --dry-run --layers ${mode}`)).output;
    expect((await command('config copy staging prod app.yaml --dry-run')).errors).toContain(
      'has layers and prod/app.yaml has none',
    );
    expect(await preview('flatten')).toMatch(/gets the merged value, without layers.*\+from: staging/s);
    const copied = await preview('copy');
    expect(copied).toMatch(/gets the layers prod\/base.yaml.*-a: 1\n\+a: 2/s);
    expect(copied).not.toContain('staging/base.yaml');
  });

  it('start a release or a proposal', async () => {
    const { command, config } = await shop();
    expect((await command('config copy staging prod web/motd --to 1 --manual --yes')).output).toMatch(
      /release \d+: step 1/,
    );
    await config.putNamespace('prod', { approvals: 1 });
    expect(await command('config copy staging prod web/limits')).toMatchObject({
      code: 4,
      errors: expect.stringContaining('add --propose'),
    });
    expect((await command('config copy staging prod web/limits --propose --yes')).output).toContain(
      'waiting for 1 approval',
    );
  });

  it('never split a copy', async () => {
    const { command, replica } = await startMember();
    for (const half of ['a', 'b'])
      replica.apply(publish(Array.from({ length: 70 }, (_, at) => document(`staging/${half}${at}`, '1'))));
    expect((await command('config copy staging prod --yes')).errors).toMatch(/140 documents would change.*--limit 128/);
    for (const copied of [128, 12])
      expect((await command('config copy staging prod --limit 128 --yes')).output).toContain(
        `${copied} changes published`,
      );
  });

  it('reject ambiguous command lines', async () => {
    const { command } = await startMember();
    for (const line of [
      'diff prod',
      'diff a/x a/y',
      'diff a/x b/y',
      'diff a b --from 1',
      'copy a/x b y',
      "copy a b ''",
    ])
      expect((await command(`config ${line}`)).code, line).toBe(2);
  });
});

describe('a copy that waits for confirmation', () => {
  const { quorate, api } = configMember();

  it('fails if the source changes meanwhile', async () => {
    await quorate('config put staging/a shown');
    const ask = async () => {
      api().replica.apply(publish([document('staging/a', 'unseen')]));
      return 'y';
    };
    expect(await quorate('config copy staging prod', { ask })).toMatchObject({ code: 4 });
    expect((await quorate('config get prod/a')).code).toBe(3);
  });
});

it('config search prints lines as text, and says how to continue', async () => {
  const { command, config } = await shop();
  await config.put('test/a', '\u001b[2Jlimit');
  const first = await command('config search LIMIT --limit 2');
  expect(first.output).toBe('prod/web/limits:1:limit: 10\nstaging/web/limits:1:limit: 20\n');
  const rest = await command(`config search LIMIT ${/--continue \S+/.exec(first.errors)?.[0]}`);
  expect(rest).toEqual({ code: 0, output: 'test/a:1:\\x1b[2Jlimit\n', errors: '' });
  expect((await command('config search limit staging/web/ --names')).output).toBe('staging/web/limits\n');
});

it('config list and service list without an argument show everything that the user may read', async () => {
  const { command, client, userWith } = await shop();
  for (const [namespace, service] of [
    ['prod', 'web'],
    ['prod', 'db'],
    ['test', 'web'],
  ] as const)
    await client.registry.grant({ namespace, service, id: 'i1', address: '127.0.0.1', port: 80 });
  const firstColumn = ({ output }: { output: string }) => output.match(/^\S+\/\S+/gm);
  expect(firstColumn(await command('config list'))).toHaveLength(8);
  expect(firstColumn(await command('service list'))).toEqual(['prod/db', 'prod/web', 'test/web']);
  const user = userWith('config read prod/web/*', 'config read staging/webshop', 'service read prod/web');
  expect(firstColumn(await user.command('config list'))).toEqual(['prod/web/limits', 'staging/webshop']);
  expect(JSON.parse((await user.command('service list --json')).output)).toEqual({
    services: [{ namespace: 'prod', name: 'web', instances: 1, up: 1, usable: 1 }],
  });
  const partial = await user.command('config list prod');
  expect([partial.code, firstColumn(partial)]).toEqual([6, ['prod/web/limits']]);
  for (const line of ['config list prod --json', 'config list test'])
    expect(await user.command(line), line).toMatchObject({
      code: 6,
      output: expect.not.stringMatching(/documents|DOCUMENT/),
    });
  for (const group of ['config', 'service']) expect((await command(`${group} list ''`)).code).toBe(2);
});

describe('a misspelled name', () => {
  const suggested = ({ errors }: { errors: string }) => /Did you mean (\S+)\?/.exec(errors)?.[1];

  it('gets a suggestion, without changing the exit code', async () => {
    const { command, client, config } = await shop();
    await client.registry.grant({ namespace: 'prod', service: 'compute', id: 'alpha', address: '127.0.0.1', port: 80 });
    await config.put('prod/app.json', '{}');
    await config.schemas.put('prod/app.json', '{}');
    for (const [line, code, name] of [
      ['config get prod/web/limts', 3, 'prod/web/limits'],
      ['config history prdo/wbe/limits', 3, 'prod/web/limits'],
      ['config delete prod/app', 3, 'prod/app.json'],
      ['config schema get prod/ap.json', 3, 'prod/app.json'],
      ['config list Staging', 0, 'staging'],
      ['config list prod/wbe/', 0, 'prod/web/'],
      ['config search x prdo', 0, 'prod'],
      ['config diff staging prdo', 0, 'prod'],
      ['config copy staging prod wbe', 3, 'staging/web'],
      ['service list prdo', 0, 'prod'],
      ['service instances prod/comptue', 0, 'prod/compute'],
      ['service status prod/compute/alpah DOWN', 3, 'prod/compute/alpha'],
      ['user delete roto', 3, 'root'],
      ['role delete anonymus', 3, 'anonymous'],
      ['token revoke test', 3, 'tests'],
      ['config get prod/unrelated', 3, undefined],
      ['config releases prod', 0, undefined],
      ['config get prod/web/limts --json', 3, undefined],
    ] as const) {
      const outcome = await command(line);
      expect([outcome.code, suggested(outcome)], `${line}: ${outcome.errors}`).toEqual([code, name]);
    }
  });

  it('is never corrected to a name that the user may not read', async () => {
    const { command } = (await shop()).userWith('config read prod/web/*');
    expect(suggested(await command('config get prdo/web/limits'))).toBe('prod/web/limits');
    for (const line of ['get prod/pasword', 'get prod/password', 'list stagign', 'get stagign/web/motd'])
      expect(suggested(await command(`config ${line}`)), line).toBeUndefined();
  });

  it('is not assumed if the name exists beyond the documents that are read', async () => {
    const { command, replica } = await startMember();
    for (let batch = 100; batch <= 200; batch++)
      replica.apply(publish(Array.from({ length: 100 }, (_, at) => document(`prod/k${batch}-${at}`, '1'))));
    const outcome = await command('config get prod/k200-7 --version 9');
    expect([outcome.code, suggested(outcome)]).toEqual([3, undefined]);
  });

  it('is compared by edits, however long it is', () => {
    const long = 'folder/'.repeat(50);
    expect(nearestName(`${long}limts.json`, [`${long}lists.yaml`, `${long}limits.json`])).toBe(`${long}limits.json`);
    expect(nearestName('a', ['b'])).toBeUndefined();
  });
});
