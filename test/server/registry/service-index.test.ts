import { expect, it, onTestFinished, vi } from 'vitest';
import type { Call } from '../../../src/server/call/call.js';
import type { IndexedService } from '../../../src/server/registry/indexed-service.js';
import { type IndexListener, ServiceIndex } from '../../../src/server/registry/service-index.js';
import { readInstance } from '../../../src/server/registry/stored-instance.js';
import { FakeReplica } from '../../support/fake-replica.js';
import { deregister, register } from '../../support/registered.js';
import { until } from '../../support/until.js';

const compute = { namespace: 'prod', service: 'compute' };

function start() {
  const replica = new FakeReplica();
  const index = new ServiceIndex(replica);
  const listen = (onInstance: IndexListener['onInstance'] = () => {}) => {
    const feed = index.feed({ task: 'dns', onInstance, onGone() {} });
    feed.start();
    onTestFinished(feed.stop);
    return feed;
  };
  register(replica);
  const caughtUp = () => until('the index is current', () => index.revision === replica.machine.revision);
  return { replica, index, listen, caughtUp };
}

it('holds the instances only while it is used', async () => {
  const { replica, index, listen, caughtUp } = start();
  const [first, second] = [listen(), listen()];
  await caughtUp();
  first.stop();
  first.stop();
  expect([...index.services.keys()]).toEqual(['prod/compute']);
  second.stop();
  expect([index.services.size, index.revision]).toEqual([0, 0]);
  deregister(replica);
  register(replica, { service: 'web' });
  listen();
  await caughtUp();
  expect([...index.services.keys()]).toEqual(['prod/web']);
});

it('stays readable while a new listener loads', async () => {
  const { replica, index, listen, caughtUp } = start();
  listen();
  await caughtUp();
  const { revision } = replica.machine;
  const late = listen();
  expect([index.revision, late.hasReached(revision)]).toEqual([revision, false]);
  await until('the listener has loaded', () => late.hasReached(revision));
});

it('parses a change once for all listeners', async () => {
  const { replica, listen, caughtUp } = start();
  const parsed = new Set<object>();
  const feeds = [1, 2, 3].map(() => listen((_service, row, version) => parsed.add(row).add(readInstance(version))));
  await until('the listeners have loaded', () => feeds.every((feed) => feed.isCurrent()));
  parsed.clear();
  register(replica, { port: 2 });
  await caughtUp();
  expect([...parsed]).toMatchObject([{ port: 2, condition: 'serving' }, { port: 2 }]);
});

it('caches a view until its own service changes', async () => {
  const { replica, index, listen, caughtUp } = start();
  listen();
  const count = vi.fn(({ instances }: IndexedService) => instances.size);
  const seen: number[] = [];
  for (const service of ['web', 'cart', 'compute']) {
    register(replica, { service, id: 'i2' });
    await caughtUp();
    seen.push(index.service(compute).view(count));
  }
  expect(seen).toEqual([1, 1, 2]);
  expect(count).toHaveBeenCalledTimes(2);
});

it('a read waits for its own revision, and not for the index to catch up with later changes', async () => {
  const { replica, listen, caughtUp } = start();
  const watch = vi.spyOn(replica.hub, 'watch');
  const feed = listen();
  await caughtUp();
  const { revision } = replica.machine;
  watch.mock.results[0]?.value.pause();
  register(replica, { service: 'busy' });
  const [step, after] = [vi.fn(), vi.fn()];
  const readAt = (at: number) => {
    const call = {
      waitUntil: Infinity,
      after,
      readAt: (_: unknown, read: (at: object) => void) => read({ revision: at }),
    };
    feed.read(call as unknown as Call<void>, step);
    return [step.mock.calls.length, after.mock.calls.length];
  };
  expect([feed.isCurrent(), readAt(revision), readAt(replica.machine.revision)]).toEqual([false, [1, 0], [1, 1]]);
});
