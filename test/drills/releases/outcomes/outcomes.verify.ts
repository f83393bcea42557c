/** The release drill's cells that depend on request outcomes and jobs. `EVENTS` is a regular expression that selects some. */
import { mkdtempSync } from 'node:fs';
import path from 'node:path';
import { expect, it } from 'vitest';
import { Serial } from '../../../../src/base/async/serial.js';
import { packageFile } from '../../../../src/base/package.js';
import { buildProgram, type Program } from '../../../compat/languages.js';
import { type Column, type Row, runDrill } from '../../drill.js';
import { Site } from '../../site.js';
import { type Event, events, release } from './events.js';
import { Shop } from './shop.js';

type Subject = Row & Program;

const selected = new RegExp(`^refuses$|${process.env.EVENTS ?? ''}`);
const typescript = (site: Site) => site.commandOf(new URL('programs/shop.ts', import.meta.url));
const library = (name: string, file: string) => (site: Site) =>
  buildProgram(
    name,
    packageFile(`clients/${name}`),
    mkdtempSync(path.join(site.cluster.directory, name)),
    path.join(import.meta.dirname, 'programs', file),
  );
const only = (applies: (event: Event) => unknown, reason: string) =>
  Object.fromEntries(Object.entries(events).flatMap(([name, event]) => (applies(event) ? [] : [[name, reason]])));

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
  notApplicable: only(({ withoutServers, tries }) => withoutServers && tries, 'It runs only jobs.'),
};

// One language at a time keeps the host from being the cause of a slowdown.
it.for([
  ['TypeScript', async (site: Site) => ({ command: await typescript(site) }), []],
  ['Python', library('python', 'shop.py'), []],
  ['Go', library('go', 'shop.go'), [wrapped]],
  ['Java', library('java', 'Shop.java'), []],
] as const)('%s: a release is rolled back if, and only if, it makes something worse', ([name, build, others]) =>
  Site.with({ members: 3 }, async (site) => {
    const { token } = await site.addUser('apps', ['config read default/*', 'service register default/*']);
    const control = {
      name: 'control: no counts',
      isControl: true,
      command: await typescript(site),
      env: { UNCOUNTED: '1' },
      notApplicable: only((event) => event === events.refuses, 'One cell proves that the drill can fail.'),
    };
    const { table, problems } = await runDrill(
      [{ name, ...(await build(site)) }, ...others, control],
      columnsOf(site, token),
    );
    console.log(table);
    expect(problems).toEqual([]);
  }),
);

function columnsOf(site: Site, token: string): Column<Subject>[] {
  const starts = new Serial();
  let shops = 0;
  const cell = async (subject: Subject, event: Event) => {
    // Jobs whose names differ only in digits would count as one.
    const shop = new Shop(site, token, subject, `shop-${String.fromCharCode(97 + shops++)}`);
    try {
      await shop.open();
      if (!event.withoutServers) await starts.run(() => shop.addServers());
      for (const port of shop.ports) shop.call(port, '/', 4);
      return [subject, await release(shop, event)] as const;
    } finally {
      await shop.stop();
    }
  };
  return Object.entries(events)
    .filter(([name]) => selected.test(name))
    .map(([name, event]) => ({
      name,
      run: async (rows) => new Map(await Promise.all(rows.map((row) => cell(row, event)))),
    }));
}
