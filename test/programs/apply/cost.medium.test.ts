/** The work of an apply depends on what it changes, and sharing that work hides no concurrent change. */
import { expect, it, onTestFinished, vi } from 'vitest';
import { Parser } from 'yaml';
import {
  configService,
  directoryService,
  registryService,
  releaseService,
} from '../../../src/wire/proto/gen/quorate.js';
import { recordCalls } from '../../support/unary-calls.js';
import { failure, inEmptyFolder, manifest, startSite, write } from './fixture.js';

const schema = JSON.stringify({ properties: { size: { maximum: 10 } } });
const file = (n: number) => `documents/prod/app/${n}.yaml`;

/** The layer is not in the directory, so that a test can change it. */
async function startWithFiles(count: number, padding = '') {
  const site = await startSite();
  inEmptyFolder();
  await site.config.put('prod/base.yaml', 'size: 1\n');
  await site.config.schemas.put('prod/app/*', schema);
  const numbers = Array.from({ length: count }, (_, n) => n);
  write(manifest('documents:', ...numbers.map((n) => `  prod/app/${n}.yaml: {layers: [prod/base.yaml]}`)));
  write(Object.fromEntries(numbers.map((n) => [file(n), `${padding}id: ${n}\n`])));
  return site;
}

it('needs as many calls to change one of 40 layered files as one of 2', async () => {
  const counts: number[] = [];
  const { calls } = recordCalls();
  for (const count of [2, 40]) {
    const site = await startWithFiles(count);
    await site.converge();
    write({ [file(0)]: 'id: changed\n' });
    const before = calls.length;
    expect((await site.quorate('apply shop --yes')).code).toBe(0);
    counts.push(calls.length - before);
    expect(await site.text('prod/app/0.yaml')).toBe('size: 1\nid: changed\n');
  }
  expect(counts[1]).toBe(counts[0]);
});

it('parses a layer once, and merges and validates each file once', async () => {
  const site = await startWithFiles(20);
  const parses = vi.spyOn(Parser.prototype, 'end');
  onTestFinished(() => parses.mockRestore());
  expect((await site.quorate('apply shop --yes')).code).toBe(0);
  // Besides the manifest and the layer: each file's syntax in two plans, and its own values.
  expect(parses.mock.calls.length).toBe(2 + 20 * 3);
});

it('reads own values that do not fit into one response', async () => {
  const site = await startWithFiles(3, `# ${'x'.repeat(400_000)}\n`);
  await site.converge();
  const { of } = recordCalls();
  expect((await site.quorate('plan shop')).code).toBe(0);
  expect(of(configService.getSources).map(({ request }) => request)).toMatchObject([
    { documents: { length: 3 } },
    { documents: [{ key: 'app/2.yaml' }] },
  ]);
});

type Site = Awaited<ReturnType<typeof startSite>>;

it.each<[string, (site: Site) => Promise<unknown>, object]>([
  [
    'schema',
    ({ config }) => config.schemas.put('prod/app/*', '{"required": ["name"]}'),
    { errors: expect.stringMatching(/0\.yaml.*name/) },
  ],
  [
    'layer',
    ({ config }) => config.put('prod/base.yaml', 'size: 11\n'),
    { errors: expect.stringMatching(/0\.yaml.*11/) },
  ],
  [
    'policy',
    ({ config }) => config.policies.put('prod/app/*', { requireRelease: true }),
    failure(4, 'a policy calls for a canary release'),
  ],
])('sees a %s that changes after the first plan', async (_name, change, outcome) => {
  const site = await startWithFiles(1);
  const { of } = recordCalls(({ method }) =>
    method === directoryService.lock && of(method).length === 1 ? change(site) : undefined,
  );
  expect(await site.quorate('apply shop --yes')).toMatchObject(outcome);
  // The CLI itself has found the problem, and has not left it to the member.
  expect(of(directoryService.dryRun)).toHaveLength(1);
  expect(await site.text('prod/app/0.yaml')).toBeUndefined();
});

it('reads the services and roles once per plan, and the freezes meanwhile', async () => {
  const site = await startSite();
  inEmptyFolder();
  write(
    manifest('services:', '  prod/web: {policy: least_request}', 'roles:', '  reader: {grants: [config read prod/a]}'),
  );
  const { of } = recordCalls();
  expect((await site.quorate('apply shop --yes')).code).toBe(0);
  expect(of(registryService.getService)).toHaveLength(3);
  expect(of(releaseService.listFreezes)[0]?.beside).not.toEqual([]);
});
