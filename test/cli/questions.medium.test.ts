/**
 * A script gets the same result as a terminal, or an error. Every prompt in the source is classified here, so a new one
 * fails this test until it is listed.
 */
import { readdirSync, readFileSync, rmSync } from 'node:fs';
import path from 'node:path';
import { describe, expect, it } from 'vitest';
import { packageFile } from '../../src/base/package.js';
import { configMember } from '../server/config/config-member.js';
import { save } from './workplace.js';

type Kind =
  /** Asks because the result is probably wrong, or cannot be undone. A script gets an error unless it has --yes. */
  | { readonly stops: readonly string[] }
  /** Is asked whatever the command would do, so it marks no result as wrong. A script does what a yes does. */
  | 'review'
  /** Points out a possible typo, or a consequence of what the arguments name. A script does what a yes does. */
  | 'hint'
  /** Offers more than the command was asked to do. A script does what the default answer does. */
  | 'offer'
  /** Reads a value, such as a password. A script passes it in another way, or goes without it. */
  | 'input'
  /** A script always gets an error, which the command's own tests check. */
  | 'required'
  /** Passes on the questions of its callers. */
  | 'shared';

const stops = (...lines: string[]) => ({ stops: lines });

/** The prompts of each file in source order, including each call that gives `Risks` a reason to ask. */
const prompts: Readonly<Record<string, readonly Kind[]>> = {
  'cli/commands/apply.ts': ['review'],
  'cli/commands/auth/disable.ts': ['review'],
  'cli/commands/auth/enable.ts': ['required'],
  'cli/commands/config/compare/copy.ts': [stops('config copy qa prod --delete'), 'review'],
  'cli/commands/config/content-options.ts': ['input', 'shared', 'hint'],
  'cli/commands/config/delete.ts': [stops('config delete prod/used', 'config delete prod/used --at +1h'), 'shared'],
  'cli/commands/config/edit.ts': ['required', stops('config edit prod/a.yaml --comment x'), 'hint', 'shared', 'input'],
  'cli/commands/config/proposals/approve.ts': ['review'],
  'cli/commands/config/proposals/propose.ts': [stops('config propose prod/used --delete --at +1h'), 'review'],
  'cli/commands/config/purge.ts': [stops('config purge qa')],
  'cli/commands/config/push.ts': [
    'hint',
    stops(...['', ' --at +1h', ' --manual'].map((flags) => `config push conf prod --force --delete${flags}`)),
    'review',
    'review',
    'review',
  ],
  'cli/commands/config/put.ts': ['shared'],
  'cli/commands/config/releases/freeze.ts': [stops('config freeze frozen --until +5m --comment x'), 'shared'],
  'cli/commands/config/releases/start.ts': ['hint', stops('config release prod/used --delete --manual')],
  'cli/commands/config/remove-namespace.ts': [stops('config namespace qa --remove')],
  'cli/commands/config/rollback.ts': ['hint', 'shared'],
  'cli/commands/kv/delete.ts': [stops('kv delete apps/ --prefix')],
  'cli/commands/secrets/rotate.ts': ['review'],
  'cli/commands/service/register.ts': ['hint', 'shared'],
  'cli/remains/take-away.ts': ['offer'],
  'cli/risks.ts': ['shared', 'shared'],
  'cli/undo-flow.ts': ['hint', stops('undo CREATION'), 'shared', stops('config rollback qa --to 1h')],
  'programs/import/archive/import-archive.ts': ['review'],
  'programs/import/etcd-credentials.ts': ['input'],
  'terminal/auth/prompts.ts': ['input', 'input', 'shared', 'shared'],
  'terminal/credentials.ts': ['input'],
  'terminal/output/printable.ts': ['shared'],
  'terminal/session.ts': ['shared', 'shared'],
};

const prompt = /\b(?:confirmed|askAboutCluster)\(|(?<!\bthis)\.ask\(|(?:\brisks\??|new Risks\(.*\))\.\w+\(/g;

it('every prompt is classified', () => {
  const source = packageFile('src');
  const found = ['cli', 'programs', 'terminal']
    .flatMap((folder) => readdirSync(path.join(source, folder), { recursive: true }).map((file) => `${folder}/${file}`))
    .filter((file) => file.endsWith('.ts'))
    .map((file) => [file.replaceAll('\\', '/'), readFileSync(path.join(source, file), 'utf8').match(prompt)?.length]);
  expect(Object.fromEntries(found.filter(([, count]) => count))).toEqual(
    Object.fromEntries(Object.entries(prompts).map(([file, kinds]) => [file, kinds.length])),
  );
});

describe('with a member', () => {
  const { quorate, api, client } = configMember();
  const script = () => ({ interactive: false });
  const person = (answer: string) => ({ interactive: true, typed: [answer] });

  /** Returns a function that runs a command, and reports whether it asked and whether it wrote. */
  async function setUp() {
    const { config } = client();
    await config.put('prod/used', 'on');
    const { output } = await quorate('changes --json');
    const creation = String(/"id": ?(\d+)/.exec(output)?.[1]);
    await config.view({ namespace: 'prod', key: 'used' }).ready();
    for (const name of ['qa/a', 'qa/old']) await config.put(name, '1');
    await config.delete('qa/old');
    await config.policies.freeze('frozen', { reason: 'incident', until: '+2h' });
    await quorate('kv put apps/a 1');
    save('conf/a', '1');
    save('broken', 'a: [');
    return async (line: string, like: object) => {
      const { revision } = api().replica.machine;
      const terminal = { typed: [], questions: [], environment: { EDITOR: 'cp broken' }, ...like };
      const { code, errors } = await quorate(line.replace('CREATION', creation), terminal);
      const draft = /saved in (.+)/.exec(errors)?.[1];
      if (draft) rmSync(path.dirname(draft), { recursive: true });
      return { code, errors, asked: terminal.questions.length > 0, wrote: api().replica.machine.revision > revision };
    };
  }

  const stopping = Object.values(prompts).flatMap((kinds) =>
    kinds.flatMap((kind) => (typeof kind === 'string' ? [] : kind.stops)),
  );

  it.each(stopping)('"%s" asks in a terminal, and fails in a script without --yes', async (line) => {
    const run = await setUp();
    expect(await run(line, person('n'))).toMatchObject({ code: 1, asked: true, wrote: false });
    // A script may have a terminal for one of its outputs, but nobody answers.
    for (const like of [script(), { interactive: true, errorsRedirected: true }]) {
      const { code, ...outcome } = await run(line, like);
      expect(outcome).toMatchObject({ errors: expect.stringContaining('--yes'), wrote: false });
      expect([2, 4]).toContain(code);
    }
    expect(await run(`${line} --yes`, script())).toMatchObject({ code: 0, wrote: true });
  });

  it.each(stopping)('"%s" proceeds in a terminal once it is confirmed', async (line) => {
    expect(await (await setUp())(line, person('y'))).toMatchObject({ code: 0, asked: true, wrote: true });
  });

  describe.each([
    ['a script', script],
    ['a terminal', () => person('y')],
  ])('in %s', (_, like) => {
    it('a first rollback proceeds, even if it deletes a document in use', async () => {
      expect(await (await setUp())('config rollback prod/used --to 1h', like())).toMatchObject({ code: 0 });
      expect(await client().config.get('prod/used')).toBeUndefined();
    });

    it('an undo covers the whole change', async () => {
      const { config } = client();
      for (const put of ['old', 'new']) await config.publish(['prod/host', 'prod/user'].map((name) => ({ name, put })));
      const ids = [...(await quorate('changes --json')).output.matchAll(/"id": ?(\d+)/g)].map(([, id]) => Number(id));
      expect(await quorate(`undo ${Math.max(...ids)}`, like())).toMatchObject({ code: 0 });
      for (const name of ['prod/host', 'prod/user']) expect((await config.get(name))?.text()).toBe('old');
    });

    it('a second rollback fails', async () => {
      for (const value of ['good', 'bad']) await client().config.put('prod/a', value);
      expect(await quorate('config rollback prod/a', like())).toMatchObject({ code: 0 });
      expect(await quorate('config rollback prod/a', like())).toMatchObject({ code: 4 });
    });

    it('a value that does not parse is rejected', async () => {
      expect(await quorate('config put prod/a.json {', like())).toMatchObject({ code: 4 });
    });
  });
});
