/** Provides a fake member for each test in a file. */
import { afterEach, beforeEach } from 'vitest';
import { keyOf, type LeaseId, NO_LEASE } from '../../../../src/base/ids.js';
import { changeOf, contentOf } from '../../../../src/protocols/quorate/config/publish.js';
import { type Api, startApi } from '../../../server/api-client.js';
import type { FakeReplica } from '../../../support/fake-replica.js';
import { HttpApi } from '../../../support/http-api.js';
import { Users } from '../../../support/users.js';

export let api: Api;
export let replica: FakeReplica;
export let http: HttpApi;
export let users: Users;

export function withMember(): void {
  beforeEach(async () => {
    api = await startApi(undefined, { clusterName: 'shop' });
    replica = api.replica;
    users = new Users(replica);
    http = new HttpApi(`127.0.0.1:${api.server.port}`);
  });
  afterEach(() => api.stop());
}

export const compute = { namespace: 'prod', service: 'compute' };

export function publish(namespace: string, key: string): void {
  const changes = [changeOf(namespace, key, contentOf(Buffer.from('1'), '', ''), undefined, '')];
  replica.apply({ kind: 'configPublish', changes, preconditions: [], author: 'ann', comment: '', publishedAtMs: 1 });
}

export function put(key: string | Buffer, value = '', lease: string = NO_LEASE): void {
  const options = { lease: lease as LeaseId, prevKv: false, ignoreValue: false, ignoreLease: false };
  replica.apply({ kind: 'put', key: keyOf(Buffer.from(key)), value: Buffer.from(value), ...options });
}
