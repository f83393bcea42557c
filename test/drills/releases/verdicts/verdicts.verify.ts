/** The release drill's cells for untidy services and default settings. `EVENTS` is a regular expression that selects some. */
import { mkdtempSync } from 'node:fs';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';
import { present } from '../../../../src/base/assert.js';
import { packageFile } from '../../../../src/base/package.js';
import { buildProgram, type Program } from '../../../compat/languages.js';
import { type Row, runDrill } from '../../drill.js';
import { Site } from '../../site.js';
import { Shop } from '../outcomes/shop.js';
import { type Event, events } from './events.js';

/** There are many events and one program, so the events are the table's rows. */
interface Subject extends Row {
  readonly event: Event;
  readonly program: Program;
}

const programOf = (file: string) => new URL(`../outcomes/programs/${file}`, import.meta.url);
const selected = new RegExp(process.env.EVENTS ?? '');

it('on ordinary services, bad releases are rolled back and good ones are promoted', { timeout: 1_800_000 }, () =>
  Site.with({ members: 3 }, async (site) => {
    const { token } = await site.addUser('apps', ['config read *', 'service register *']);
    // Go's processes are the lightest, and the analysis does not depend on the language.
    const directory = mkdtempSync(path.join(site.cluster.directory, 'go'));
    const program = await buildProgram('go', packageFile('clients/go'), directory, fileURLToPath(programOf('shop.go')));
    const control = {
      name: 'control: slower, no counts',
      isControl: true,
      event: present(events['slower, heavy tail'], 'the event of the control'),
      program: { command: await site.commandOf(programOf('shop.ts')), env: { UNCOUNTED: '1' } },
    };
    const rows = Object.entries(events).flatMap(([name, event]) =>
      selected.test(name) ? { name, event, program } : [],
    );
    const cell = async (row: Subject, at: number) => {
      // A freeze covers a whole namespace.
      const shop = new Shop(site, token, row.program, 'shop', `cell-${at}`);
      try {
        await shop.open();
        await shop.addServers();
        const verdict = await row.event(shop);
        console.log(`${row.name}: ${verdict.violation ?? verdict.summary}`);
        return [row, verdict] as const;
      } finally {
        await shop.stop();
      }
    };
    const { table, problems } = await runDrill<Subject>(
      [...rows, control],
      [{ name: 'result', run: async (all) => new Map(await Promise.all(all.map(cell))) }],
    );
    console.log(table);
    expect(problems).toEqual([]);
  }),
);
