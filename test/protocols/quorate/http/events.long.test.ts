import { expect, it, onTestFinished, vi } from 'vitest';
import { limits } from '../../../../src/base/limits.js';
import { EventStream } from '../../../../src/protocols/quorate/http/event-stream.js';
import { configService } from '../../../../src/wire/proto/gen/quorate.js';
import { deregister, register } from '../../../support/registered.js';
import { api, compute, http, publish, replica, users, withMember } from './member.js';

withMember();

it('starts with a reset, coalesces changes, and reports why it ends', async () => {
  register(replica, { service: 'old' });
  const events = await http.events();
  await Promise.all([events.next('reset'), events.next('heartbeat'), events.next('cluster')]);
  for (const port of [1, 2, 3]) {
    register(replica, { id: `i${port}`, port });
    publish('prod', 'a');
  }
  deregister(replica, 'i1', 'old');
  expect(await events.next('changes')).toMatchObject({
    services: [{ ...compute, instances: 3 }],
    removedServices: [{ service: 'old' }],
    documents: [{ key: 'a', version: 3 }],
  });
  expect(events.lastId).toBe(String(replica.machine.revision));
  await api.server.stop(0);
  expect((await events.next('end')).reason).toBe('MEMBER_STOPPING');
});

it('resumes after Last-Event-ID and continues with live events', async () => {
  publish('prod', 'seen');
  const id = String(replica.machine.revision);
  publish('prod', 'missed');
  const events = await http.with({ 'last-event-id': id }).events(1);
  expect((await events.next('changes')).documents).toMatchObject([{ key: 'missed' }]);
  publish('prod', 'later');
  expect((await events.next('changes')).documents).toMatchObject([{ key: 'later' }]);
  expect(events.has('reset')).toBe(false);
});

it.each(['1', '999', 'nonsense'])('resets when it cannot resume after %s', async (id) => {
  for (const key of ['a', 'b', 'c']) publish('prod', key);
  const { revision } = replica.machine;
  replica.apply({ kind: 'compact', revision });
  expect(await (await http.with({ 'last-event-id': id }).events()).next('reset')).toEqual({ revision });
});

it('resets once for a flood of document changes, and keeps reporting services', async () => {
  const events = await http.events(replica.machine.revision);
  const flood = () => {
    // On a busy host the hub delivers a flood in parts, and the first part may be reported as changes.
    for (let n = 0; n <= 2 * limits.eventDocuments; n++) publish('prod', `d${n}`);
  };
  flood();
  await events.next('reset');
  flood();
  const flooded = replica.machine.revision;
  register(replica);
  const told = await events.next('changes', ({ services }) => services.length > 0);
  expect(told.services).toMatchObject([compute]);
  // A client that resumes from this event must still learn of the documents.
  expect(told.revision).toBeLessThan(flooded);
  expect(events.has('reset')).toBe(false);
});

it('reports only what the caller may read, and resets when its permissions change', async () => {
  const { name, secret } = users.enable().with('config read open', 'config read hidden', 'service read open');
  const events = await http.as(secret).events(replica.machine.revision);
  users.revoke(name, 'config read hidden');
  await events.next('reset');
  users.with('admin');
  for (const namespace of ['hidden', 'open']) {
    publish(namespace, 'a');
    register(replica, { namespace });
    register(replica, { namespace, service: 'brief' });
    deregister(replica, 'i1', 'brief', namespace);
  }
  const open = [{ namespace: 'open' }];
  expect(await events.next('changes')).toMatchObject({ documents: open, services: open, removedServices: open });
  expect(events.has('reset')).toBe(false);
});

it('reports changed namespace settings to callers who may read in that namespace', async () => {
  const admin = http.as(users.enable().with('admin').secret);
  const events = await http.as(users.with('config read open/a').secret).events(replica.machine.revision);
  for (const namespace of ['hidden', 'open'])
    await admin.call('PUT /namespaces/{namespace}/settings', { namespace, checkForm: true });
  expect(await events.next('changes')).toMatchObject({ namespaces: ['open'], documents: [] });
});

it('writes nothing to a stalled reader, and then sends the latest state', async () => {
  const write = vi.spyOn(EventStream.prototype, 'write');
  onTestFinished(() => write.mockRestore());
  const slow = await http.events();
  slow.response.pause();
  const [stream] = write.mock.contexts;
  // SSE comments, which readers ignore, fill the socket buffers faster than changes would.
  if (stream instanceof EventStream) stream.write(Buffer.alloc(2 ** 24, `:${' '.repeat(2 ** 16 - 2)}\n`));
  const quick = await http.events();
  for (const version of [1, 2, 3]) {
    write.mockClear();
    publish('prod', 'a');
    expect((await quick.next('changes')).documents).toMatchObject([{ version }]);
  }
  expect(write.mock.contexts.includes(stream)).toBe(false);
  slow.response.resume();
  expect((await slow.next('changes', ({ documents }) => documents[0]?.version !== 1)).documents).toMatchObject([
    { version: 3 },
  ]);
});

it('is rejected by a member that is catching up after losing its data', async () => {
  replica.isBehind = true;
  expect((await http.events()).response.statusCode).toBe(503);
});

it('batches for longer during a burst of changes, and reports which kind of subscribers changed', async () => {
  const events = await http.events();
  const begun = performance.now();
  for (let n = 0; n < 300; n++) publish('prod', 'a');
  await events.next('changes');
  publish('prod', 'a');
  const gathered = events.next('changes').then(() => performance.now() - begun);
  await events.next('subscribers');
  api.client.serverStream(configService.watch, { namespace: 'prod' }).on('error', () => {});
  expect(await events.next('subscribers')).toEqual({ services: false, documents: true });
  expect(await gathered).toBeGreaterThan(3_000);
});
