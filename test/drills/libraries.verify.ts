/** Both drills with the unmodified programs of the Python, Go and Java guides. */
import { afterAll, beforeAll, expect, it } from 'vitest';
import { removeDirectory, temporaryDirectory } from '../../src/testing/cleanup.js';
import { type Launch, languages } from '../clients/languages.js';
import { libraryConsumer } from './discovery/foreign-consumers.js';
import { runDiscoveryDrill } from './discovery/run.js';
import { runReleaseDrill } from './releases/run.js';

const directory = temporaryDirectory();
let installed: [string, Launch][];

beforeAll(async () => {
  installed = await Promise.all(
    Object.entries(languages).map(async ([name, { install }]) => [name, await install(directory)]),
  );
}, 900_000);
afterAll(() => removeDirectory(directory));

it('planned changes fail no request, and failures end soon after a crash', async () => {
  expect(await runDiscoveryDrill(installed.map(libraryConsumer))).toEqual([]);
});

it('no bad value gets past its canary, and every good one is promoted', async () => {
  const notApplicable = { DOWN: 'The library reports no status of its own.' };
  const rows = installed.map(
    ([name, { command }]) => ({ name, reads: 'guide', registers: 'guide', command, notApplicable }) as const,
  );
  expect(await runReleaseDrill(rows)).toEqual([]);
});
