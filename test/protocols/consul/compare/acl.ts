/** The same permissions expressed as Consul policies and as Quorate grants. */
import { randomUUID } from 'node:crypto';
import * as z from 'zod';
import type { QuorateClient } from '../../../../src/client/index.js';
import type { ConsulAgent } from '../judge/agent.js';
import type { Deployment } from './deployment.js';

const permissions = {
  narrow: {
    // Consul hides every instance whose node the token may not read.
    rules: `service "web" { policy = "write" }
      node_prefix "" { policy = "read" }
      key_prefix "r/a" { policy = "write" }
      session_prefix "" { policy = "write" }`,
    grants: ['service manage default/web', 'key readwrite r/a*', 'session'],
  },
  broad: {
    rules: `service_prefix "" { policy = "write" }
      node_prefix "" { policy = "write" }
      key_prefix "" { policy = "write" }
      session_prefix "" { policy = "write" }`,
    grants: ['service manage *', 'key readwrite *', 'session'],
  },
};

const unknown = 'deadbeef-0000-4000-8000-000000000000';

export async function consulTokens(server: ConsulAgent, admin: string): Promise<Deployment['tokens']> {
  const create = async (name: keyof typeof permissions) => {
    await server.request('PUT', 'acl/policy', { Name: name, Rules: permissions[name].rules });
    const token = await server.request('PUT', 'acl/token', { Policies: [{ Name: name }] });
    return z.object({ SecretID: z.string() }).parse(token).SecretID;
  };
  return { admin, broad: await create('broad'), narrow: await create('narrow'), unknown };
}

/**
 * Enables authentication. All tokens belong to one user, because Quorate ties a session to its user and Consul does
 * not.
 */
export async function quorateTokens({ auth }: QuorateClient): Promise<Deployment['tokens']> {
  const user = 'operator';
  await auth.addUser(user, { roles: ['root'] });
  const create = async (name: string, grants: readonly string[]) =>
    (await auth.createToken(name, { user, grants })).secret;
  const tokens = {
    admin: await create('admin', ['admin']),
    broad: await create('broad', permissions.broad.grants),
    narrow: await create('narrow', permissions.narrow.grants),
    unknown,
  };
  await auth.enable('root', randomUUID());
  return tokens;
}
