import { onTestFinished } from 'vitest';
import { connectWith } from '../../../src/client/client.js';
import type { ApiOptions } from '../../../src/member/api.js';
import { startApi } from '../../server/api-client.js';
import { FakeReplica } from '../../support/fake-replica.js';
import { freeNacosPort } from '../../support/ports.js';
import { type ClientOptions, NacosClient, nacosHttp } from './client.js';

/** Starts an API server with Nacos' ports that stops after the test. Two servers on one replica act as two members. */
export async function startMember(options: Partial<ApiOptions> = {}, replica = new FakeReplica()) {
  replica.advance(0);
  // The other members of a fake replica never respond.
  Object.assign(replica, { members: replica.members.filter(({ id }) => id === replica.memberId) });
  const address = `127.0.0.1:${await freeNacosPort()}`;
  const api = await startApi(undefined, { ...options, nacosAddress: address }, replica);
  const endpoints = [`127.0.0.1:${api.server.port}`];
  const native = connectWith({ endpoints, anonymous: true }, { membersMs: Number.POSITIVE_INFINITY });
  onTestFinished(async () => {
    await native.close();
    await api.stop();
  });
  return {
    api,
    replica,
    address,
    endpoints,
    native,
    connect: (client?: ClientOptions) => NacosClient.connect(address, client),
    http: (method: string, path: string, parameters?: Record<string, string>, headers?: Record<string, string>) =>
      nacosHttp(address, method, path, parameters, headers),
  };
}

export type Member = Awaited<ReturnType<typeof startMember>>;
