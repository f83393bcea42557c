/** Vitest's jsdom and happy-dom environments replace global classes with their own, which Node's functions reject. */
import { runInNewContext } from 'node:vm';
import { expect, it, onTestFinished, vi } from 'vitest';
import { clusterService, registryService } from '../../src/wire/proto/gen/quorate.js';
import { FakeCluster } from './fake-server.js';

/** Like theirs, it does not extend Node's EventTarget. */
class ForeignSignal {
  aborted = false;
  readonly listeners = new Set<() => void>();

  addEventListener(_type: string, listener: () => void): void {
    this.listeners.add(listener);
  }

  removeEventListener(_type: string, listener: () => void): void {
    this.listeners.delete(listener);
  }
}

class ForeignController {
  readonly signal = new ForeignSignal();

  abort(): void {
    this.signal.aborted = true;
    for (const listener of this.signal.listeners) listener();
  }
}

it('connects, reads error details and aborts a call', async () => {
  const cluster = await FakeCluster.start(1);
  const member = cluster.member(0);
  member.onUnary(clusterService.status, (_, call) => call.respond({ name: 'n1' }));
  member.onUnary(clusterService.listMembers, (_, call) => call.reject('PERMISSION_DENIED'));
  member.onUnary(registryService.listServices, () => controller.abort());
  vi.stubGlobal('AbortController', ForeignController);
  vi.stubGlobal('AbortSignal', ForeignSignal);
  vi.stubGlobal('Uint8Array', runInNewContext('Uint8Array'));
  onTestFinished(() => {
    vi.unstubAllGlobals();
    return cluster.stop();
  });
  const controller = new AbortController();
  const client = cluster.client();
  expect(await client.cluster.status()).toMatchObject({ name: 'n1' });
  await expect(client.cluster.members()).rejects.toMatchObject({ reason: 'PERMISSION_DENIED' });
  await expect(client.registry.listServices('prod', controller)).rejects.toMatchObject({ reason: 'CANCELLED' });
});
