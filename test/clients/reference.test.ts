/** The contract and the libraries' reference page agree. */
import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { packageFile } from '../../src/base/package.js';
import { exceptions } from './contract/exceptions.js';
import { allCells, scenarios } from './contract/table.js';

/** Rules without a scenario: a quote from each, and the file that tests it. */
const testedElsewhere = {
  'tries every address of a DNS name': 'test/clients/ways/ways.ts',
  'Python registers in an event loop': 'clients/python/tests/test_client.py',
  '**Fork.**': 'clients/python/tests/test_process.py',
  'Python delays SIGTERM': 'clients/python/tests/test_process.py',
  'Python wraps `os._exit`': 'clients/python/tests/test_jobs.py',
  'Python also wraps `sys.exit`': 'clients/python/tests/test_process.py',
  'A child of `multiprocessing`': 'clients/python/tests/test_multiprocessing.py',
  '**gevent.**': 'test/drills/servers/python/test_setups.py',
  "After the drain, Gunicorn's master": 'test/drills/servers/python/test_setups.py',
  '**Unsupported setups.**': 'test/drills/servers/python/test_setups.py',
  'In Tomcat,': 'test/drills/servers/servers.verify.ts',
  '| `quorate run` |': 'test/drills/releases/releases.long.test.ts',
  '| `quorate run --job` |': 'test/e2e/run-job.long.test.ts',
  '| `config sync` |': 'test/drills/releases/releases.long.test.ts',
};

const read = (file: string) => readFileSync(packageFile(file), 'utf8');
const page = read('docs/reference/libraries.md');
const all = Object.values(scenarios).flat();

/** Returns the paragraphs, list items and table rows between two headings. */
function itemsOf(from: string, to: string): string[] {
  return page
    .slice(page.indexOf(`## ${from}`), page.indexOf(`## ${to}`))
    .replace(/^#.*|^\|.*\n\|---.*/gm, '')
    .replace(/\[([^\]]+)\]\([^)]+\)/g, '$1')
    .split(/\n(?=\n|- |\|)/)
    .map((item) => item.replace(/\s+/g, ' ').trim())
    .filter(Boolean);
}

const rules = itemsOf('Connecting', 'Exceptions');
const quotes = [...all.flatMap(({ covers }) => covers), ...Object.keys(testedElsewhere)];

it('every rule has a test', () => {
  expect(rules.filter((rule) => !quotes.some((quote) => rule.includes(quote)))).toEqual([]);
  for (const file of Object.values(testedElsewhere)) expect(read(file)).not.toBe('');
});

it('every quote is from a rule', () => {
  expect(quotes.filter((quote) => !rules.some((rule) => rule.includes(quote)))).toEqual([]);
});

it('the page lists exactly the exceptions of the contract', () => {
  const rows = itemsOf('Exceptions', 'Other ways').filter((item) => item.startsWith('|'));
  const listed = rows.map((row) => row.split(/ ?\| /)).map(([, name, subjects]) => [name, subjects?.split(', ')]);
  expect(listed).toEqual(Object.entries(exceptions));
});

it('every exception is used, and every scenario runs', () => {
  expect(new Set(all.flatMap(({ except = [] }) => except))).toEqual(new Set(Object.keys(exceptions)));
  expect(all.filter((each) => !allCells.some(({ scenario }) => scenario === each))).toEqual([]);
  expect(new Set(allCells.map(({ title }) => title)).size).toBe(allCells.length);
});
