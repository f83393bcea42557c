import { onTestFinished } from 'vitest';
import { connectWith } from '../../../src/client/client.js';
import type { InstanceData } from '../../../src/client/index.js';
import type { ApiOptions } from '../../../src/member/api.js';
import { startApi } from '../../server/api-client.js';
import { FakeReplica } from '../../support/fake-replica.js';
import { overrideLimit } from '../../support/override-limit.js';
import { Rest } from './rest.js';

/** Starts an API server that stops after the test. Two servers on one replica act as two members. */
export async function startMember(options: Partial<ApiOptions> = {}, replica = new FakeReplica()) {
  overrideLimit('eurekaBatchIdleMs', 1);
  replica.advance(0);
  const api = await startApi(undefined, options, replica);
  const address = `127.0.0.1:${api.server.port}`;
  const client = connectWith({ endpoints: [address], anonymous: true }, { membersMs: Number.POSITIVE_INFINITY });
  onTestFinished(async () => {
    await client.close();
    await api.stop();
  });
  const { registry } = client;
  const native = (service: string, id: string, more: Partial<InstanceData> = {}) =>
    registry.grant({ ...ref(service, id), address: '127.0.0.2', port: 5432, ...more }, { ttlMs: 3_600_000 });
  return { replica, address, registry, native, rest: new Rest(`http://${address}/eureka/`) };
}

export const ref = (service: string, id: string) => ({ namespace: 'default', service, id });
