/** Runs the fuzzer's requests against one in-process member. It runs no health checks, so nothing is probed. */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import fc from 'fast-check';
import { expect, it, onTestFinished, vi } from 'vitest';
import { silentLog } from '../../src/base/log.js';
import { connect } from '../../src/client/index.js';
import { decodeCommand, encodeCommand } from '../../src/replica/codec/command-codec.js';
import { basePath, setBasePaths } from '../protocols/zookeeper/curator-nodes.js';
import { startApi } from '../server/api-client.js';
import { freeNacosPort, freePort } from '../support/ports.js';
import { chosenSeeds, noteSeed } from '../support/seeds.js';
import { clientId, SsoProvider } from '../support/sso-provider.js';
import { operations, prepare, randomCaseOf, runCase, type Scene, sharedNumbers } from './cases.js';
import { writeKeyFile } from './key-file.js';
import { Link } from './link.js';
import { sso } from './operations/native.js';
import { placeholdersFor, TargetGuard } from './targets.js';

async function startMember() {
  const directory = await mkdtemp(path.join(tmpdir(), 'quorate-'));
  const errors: unknown[] = [];
  const log = { ...silentLog, error: (fields: object, message: string) => void errors.push({ message, ...fields }) };
  const nacosAddress = `127.0.0.1:${await freeNacosPort()}`;
  const address = `127.0.0.1:${await freePort()}`;
  const xds = { address, bound: address, advertised: undefined, tls: undefined };
  const api = await startApi(log, {
    nacosAddress,
    xds,
    enabled: { apollo: true },
    zookeeperDiscovery: [basePath('/services', 'default')],
    keyFile: await writeKeyFile(directory),
  });
  const link = new Link(`127.0.0.1:${api.server.port}`, undefined, new Link(nacosAddress), new Link(address));
  onTestFinished(async () => {
    link.disconnect();
    await api.stop();
    await rm(directory, { recursive: true });
  });
  // Drop the other members: they never respond, and a master key is usable only once all members have it.
  Object.assign(api.replica, { members: api.replica.members.slice(0, 1) });
  api.replica.apply(setBasePaths(basePath('/services', 'default')));
  api.replica.advance(1);
  const provider = await SsoProvider.start();
  onTestFinished(() => provider.close());
  const client = connect({ endpoints: `127.0.0.1:${api.server.port}` });
  await client.issuers.create(sso.issuer, provider.url, { clientId }).finally(() => client.close());
  const port = await freePort();
  const scene: Scene = { link, guard: new TargetGuard([port]), tokens: {}, mocks: placeholdersFor(port, port) };
  await prepare(scene);
  return { replica: api.replica, scene, errors };
}

it('every unmutated sample request is accepted', async () => {
  const { scene, errors } = await startMember();
  const rejected: string[] = [];
  for (const [n, operation] of operations.entries()) {
    const { kind, text } = await runCase({ operation, mutations: [] }, n, scene);
    if (kind !== 'accepted') rejected.push(`${operation.name}: ${kind} ${text}`);
  }
  // These reach the OAuth client. One names an issuer that is down, and no sample can have a genuine callback.
  const byIssuer = [
    /StartSso: .* discovery failed/,
    /FinishSso: .*through issuer people: its response is not valid/,
    /sso\/finish: .*through issuer people: its response is not valid/,
  ];
  expect({ rejected, errors }).toEqual({ rejected: byIssuer.map((text) => expect.stringMatching(text)), errors: [] });
});

it.each(chosenSeeds([1]))('applying an accepted command never throws (seed %i)', async (seed) => {
  noteSeed(seed);
  const { replica, scene, errors } = await startMember();
  const apply = vi.spyOn(replica.machine, 'apply');
  const writes = operations.filter(({ name }) => !/^(?:dns|xds) | GET |Watch|watch|bserve/.test(name));
  // Cases build on each other's records, so a failing case is reported without shrinking.
  const steps = fc.sample(fc.tuple(randomCaseOf(writes), fc.nat(500)), { seed, numRuns: 1_500, unbiased: true });
  let commands = 0;
  for (const [at, [sent, elapsedMs]] of steps.entries()) {
    const onSend = vi.fn();
    await runCase(sent, sharedNumbers + at, { ...scene, onSend });
    // Expires leases, sessions and TTL nodes.
    replica.advance(elapsedMs);
    // Real members apply what they decode from the log.
    for (const command of replica.submitted) decodeCommand(encodeCommand(command, ''));
    commands += replica.submitted.splice(0).length;
    const thrown = apply.mock.results.filter(({ type }) => type === 'throw');
    expect({ thrown, errors }, String(onSend.mock.lastCall)).toEqual({ thrown: [], errors: [] });
    apply.mockClear();
  }
  expect(commands).toBeGreaterThan(steps.length / 2);
});
