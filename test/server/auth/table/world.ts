/** A member with authentication enabled and one of every object that the table rows use. */

import type { Command } from '../../../../src/core/machine/commands/all.js';
import { PasswordHasher } from '../../../../src/server/auth/password-hasher.js';
import { electionService, kvService, leaseService } from '../../../../src/wire/proto/gen/etcd.js';
import { configService, registryService } from '../../../../src/wire/proto/gen/quorate.js';
import { Rest } from '../../../protocols/eureka/rest.js';
import { freeNacosPort, freePort } from '../../../support/ports.js';
import { Users } from '../../../support/users.js';
import { startApi } from '../../api-client.js';
import { agentJoin } from './consul-rows.js';
import { key, leader } from './etcd-rows.js';
import { document, registration } from './native-rows.js';
import type { World } from './row.js';

const hasher = new PasswordHasher(4);
const nacos = `127.0.0.1:${await freeNacosPort()}`;

/** Creates the objects once through the API and records the commands, which each fixture then replays. */
async function record(): Promise<{ commands: readonly Command[]; session: string; passwordHash: string }> {
  const { client, server, replica, stop } = await startApi();
  const put = (path: string, body: object) =>
    fetch(`http://127.0.0.1:${server.port}/v1/${path}`, { method: 'PUT', body: JSON.stringify(body) });
  try {
    new Users(replica);
    for (const ID of [7, 8, 9]) await client.call(leaseService.leaseGrant, { ID, TTL: 60 });
    await client.call(electionService.campaign, { name: leader.name, lease: leader.lease });
    await client.call(kvService.put, { key, lease: 7 });
    await client.call(configService.put, { ...document, value: Buffer.from('1') });
    await client.call(configService.put, { namespace: 'pro', key: 'shop/application.properties' });
    await client.call(registryService.register, registration);
    await put('agent/service/register', { Name: 'web', Check: { TTL: '60s', Status: 'passing' } });
    await put('internal/agent/join/web-1', agentJoin);
    await put('event/fire/deploy', {});
    await new Rest(`http://127.0.0.1:${server.port}/eureka/`).register('SHOP', 'shop');
    const { ID: session } = (await (await put('session/create', { TTL: '60s' })).json()) as { ID: string };
    return { commands: replica.submitted, session, passwordHash: await hasher.hash('right') };
  } finally {
    await stop();
  }
}

let recorded: ReturnType<typeof record> | undefined;

export async function newWorld(usesXds = false): Promise<World & { users: Users }> {
  recorded ??= record();
  const { commands, session, passwordHash } = await recorded;
  const address = usesXds ? `127.0.0.1:${await freePort()}` : undefined;
  const xds = address === undefined ? undefined : { address, bound: address, advertised: undefined, tls: undefined };
  const api = await startApi(undefined, { nacosAddress: nacos, hasher, xds, enabled: { apollo: true } });
  const users = new Users(api.replica);
  for (const command of commands) api.replica.apply(command);
  users.enable().change({ action: 'addUser', user: 'ann', passwordHash });
  users.token(users.with('key read k').name, 'ci');
  return { api, session, nacos, xds: address, users };
}
