import { Agent, request } from 'node:http';
import { onTestFinished } from 'vitest';
import { connect, type QuotaLimits } from '../../../src/client/index.js';
import { startMember } from '../../protocols/zookeeper/fixture.js';
import { FakeReplica } from '../../support/fake-replica.js';
import { freeNacosPort, freePort } from '../../support/ports.js';

export interface Reply {
  readonly status: number;
  readonly text: string;
  readonly retryAfter: string | undefined;
}

/** Starts an in-process member with every protocol. */
export async function startAll() {
  const replica = new FakeReplica();
  replica.advance(0);
  // The other members of a fake replica never respond.
  Object.assign(replica, { members: replica.members.filter(({ id }) => id === replica.memberId) });
  const [nacos, xds] = [`127.0.0.1:${await freeNacosPort()}`, `127.0.0.1:${await freePort()}`];
  const member = await startMember(
    {
      enabled: { apollo: true },
      nacosAddress: nacos,
      xds: { address: xds, bound: xds, advertised: undefined, tls: undefined },
    },
    replica,
  );
  const clientOf = (token?: string) => {
    const client = connect({ endpoints: [member.address], ...(token ? { token } : { anonymous: true }) });
    onTestFinished(() => client.close());
    return client;
  };
  /** Returns an HTTP client with one connection. */
  const connection = (token?: string, address = member.address) => {
    const agent = new Agent({ keepAlive: true, maxSockets: 1 });
    onTestFinished(() => agent.destroy());
    const send = (method: string, path: string, body?: object | string, more: object = {}) =>
      new Promise<Reply>((resolve, reject) => {
        const headers = {
          'content-type': 'application/json',
          ...(token && { authorization: `Bearer ${token}` }),
          ...more,
        };
        request(`http://${address}${path}`, { method, headers, agent }, (response) => {
          response.toArray().then((parts) => {
            const { statusCode: status = 0, headers } = response;
            resolve({ status, text: Buffer.concat(parts).toString(), retryAfter: headers['retry-after'] });
          }, reject);
        })
          .on('error', reject)
          .end(typeof body === 'object' ? JSON.stringify(body) : body);
      });
    return { send, close: () => agent.destroy(), isOpen: () => Object.keys(agent.freeSockets).length > 0 };
  };
  const client = clientOf();
  const limit = (limits: QuotaLimits) => client.quotas.set({ scope: 'anonymous' }, limits);
  return { ...member, nacos, xds, client, clientOf, connection, limit };
}
