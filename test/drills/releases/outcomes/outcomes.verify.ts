/** The release drill's cells that depend on request outcomes and jobs. `EVENTS` is a regular expression that selects some. */
import { mkdtempSync } from 'node:fs';
import path from 'node:path';
import { expect, it } from 'vitest';
import { packageFile } from '../../../../src/base/package.js';
import { buildProgram } from '../../../compat/languages.js';
import { runDrill } from '../../drill.js';
import { Site } from '../../site.js';
import { columnsOf, only, type Subject } from './columns.js';
import { events } from './events.js';

const pattern = new RegExp(`^refuses$|${process.env.EVENTS ?? ''}`);
const selected = Object.fromEntries(Object.entries(events).filter(([name]) => pattern.test(name)));
const typescript = (site: Site) => site.commandOf(new URL('programs/shop.ts', import.meta.url));
const library = (name: string, file: string) => (site: Site) =>
  buildProgram(
    name,
    packageFile(`clients/${name}`),
    mkdtempSync(path.join(site.cluster.directory, name)),
    path.join(import.meta.dirname, 'programs', file),
  );

const script = `curl -sf --noproxy '*' "$BACKEND/$VALUE/"`;
const wrapped: Subject = {
  name: 'run --job',
  command: [
    'sh',
    '-c',
    'exec "$0" "$1" run --job "$QUORATE_CONSUMER" --env "$(dirname "$DOCUMENT")" -- sh -c "$2"',
    process.execPath,
    packageFile('dist/cli/main.js'),
    script,
  ],
  notApplicable: only(events, ({ withoutServers, tries }) => withoutServers && tries, 'It runs only jobs.'),
};

// One language at a time keeps the host from being the cause of a slowdown.
it.for([
  ['TypeScript', async (site: Site) => ({ command: await typescript(site) }), []],
  ['Python', library('python', 'shop.py'), []],
  ['Go', library('go', 'shop.go'), [wrapped]],
  ['Java', library('java', 'Shop.java'), []],
] as const)('%s: a release is rolled back if, and only if, it makes something worse', ([name, build, others]) =>
  Site.with({ members: 3 }, async (site) => {
    const control = {
      name: 'control: no counts',
      isControl: true,
      command: await typescript(site),
      env: { UNCOUNTED: '1' },
      notApplicable: only(events, (event) => event === events.refuses, 'One cell proves that the drill can fail.'),
    };
    const { table, problems } = await runDrill(
      [{ name, ...(await build(site)) }, ...others, control],
      await columnsOf(site, selected),
    );
    console.log(table);
    expect(problems).toEqual([]);
  }),
);
