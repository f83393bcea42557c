/** Behavior while some members do not yet support secrets, layers or review. */
import { expect, it, onTestFinished, vi } from 'vitest';
import { since } from '../../../src/base/levels.js';
import { connect } from '../../../src/client/index.js';
import { Call } from '../../../src/server/call/call.js';
import { configService, schemaService } from '../../../src/wire/proto/gen/quorate.js';
import { FakeCluster } from '../../client/fake-server.js';
import { startApi } from '../api-client.js';
import { outcomeText } from './config-member.js';

async function amongOlderMembers(level: number = since.users) {
  const api = await startApi();
  api.replica.level = level;
  api.replica.advance(0);
  const client = connect({ endpoints: `127.0.0.1:${api.server.port}` });
  // The feature level will never rise, so do not wait for it.
  const waitLimit = vi.spyOn(Call.prototype, 'waitAtMost').mockReturnValue(0);
  onTestFinished(async () => {
    waitLimit.mockRestore();
    await client.close();
    await api.stop();
  });
  return client;
}

it('a grant is rejected until all members support its verb', async () => {
  const { auth } = await amongOlderMembers();
  for (const verb of ['override', 'approve', 'secrets'])
    expect(await outcomeText(auth.addRole('ops', [`config ${verb} prod`]))).toMatch(/^LEVEL_NOT_KNOWN/);
  expect(await outcomeText(auth.addRole('ops', ['config write prod']))).toBe('ok');
});

it.each([{ secret: true }, { layers: ['base/all'] }, { merge: 'spring' as const }])(
  '%j is not sent to a member that would ignore it',
  async (options) => {
    const cluster = await FakeCluster.start(1);
    onTestFinished(() => cluster.stop());
    cluster.member(0).onUnary(configService.put, (_request, call) => call.respond({ version: 1 }));
    cluster.member(0).onUnary(configService.publish, (_request, call) => call.respond({ versions: [1] }));
    const { config } = cluster.client();
    const changes = [{ name: 'prod/a', put: '1', ...options }];
    expect(await outcomeText(config.put('prod/a', '1'))).toBe('ok');
    expect(await outcomeText(config.put('prod/a', '1', options))).toMatch(/^LEVEL_NOT_KNOWN/);
    expect(await outcomeText(config.publish(changes))).toMatch(/^LEVEL_NOT_KNOWN/);
    expect(await outcomeText((await amongOlderMembers()).config.check(changes))).toMatch(/^LEVEL_NOT_KNOWN/);
  },
);

it("Spring's merge rules require their feature level, and the patch rules do not", async () => {
  const { config } = await amongOlderMembers(since.springMerge - 1);
  await config.put('base/all', { a: 1 });
  const layers = ['base/all'];
  expect(await outcomeText(config.put('prod/a', {}, { layers, merge: 'patch' }))).toBe('ok');
  expect(await outcomeText(config.put('prod/a', {}, { layers, merge: 'spring' }))).toMatch(/^LEVEL_NOT_KNOWN/);
  expect(await outcomeText(config.putNamespace('prod', { merge: 'spring' }))).toMatch(/^LEVEL_NOT_KNOWN/);
});

it("Spring's merge rules are not silently ignored by a member that supports only layers", async () => {
  const cluster = await FakeCluster.start(1);
  onTestFinished(() => cluster.stop());
  cluster.member(0).onUnary(schemaService.check, (_request, call) => call.respond({}));
  cluster.member(0).onUnary(configService.put, (_request, call) => call.respond({ version: 1 }));
  cluster.member(0).onUnary(configService.putNamespace, (_request, call) => call.respond({ settings: {} }));
  const { config } = cluster.client();
  expect(await outcomeText(config.put('prod/a', '1', { layers: ['base/all'] }))).toBe('ok');
  expect(await outcomeText(config.put('prod/a', '1', { merge: 'spring' }))).toMatch(/^LEVEL_NOT_KNOWN/);
  expect(await outcomeText(config.putNamespace('prod', { merge: 'spring' }))).toMatch(/^LEVEL_NOT_KNOWN/);
});
