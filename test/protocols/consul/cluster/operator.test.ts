import { afterAll, beforeAll, expect, it } from 'vitest';
import { ConsulApi } from '../consul-api.js';

/** The fake member is the leader, and the other two members do not respond. */
let consul: ConsulApi;
beforeAll(async () => {
  consul = await ConsulApi.start();
});
afterAll(() => consul.stop());

it('lists the Raft peers under the IDs of their nodes', async () => {
  const { Servers } = (await consul.get('operator/raft/configuration')).json;
  const peers: string[] = (await consul.get('status/peers')).json;
  expect(Servers).toMatchObject(peers.map((Address, at) => ({ Address, Leader: at === 0, Voter: true })));
  expect(Servers[0].ID).toBe((await consul.get('catalog/node/n1')).json.Node.ID);
});

it('reports unreachable members as unhealthy', async () => {
  const failed = { Healthy: false, SerfStatus: 'failed' };
  expect(await consul.get('operator/autopilot/health')).toMatchObject({
    status: 429,
    json: {
      Healthy: false,
      FailureTolerance: 0,
      Servers: [{ Name: 'n1', Healthy: true, Leader: true }, failed, failed],
    },
  });
  const { Servers, Leader, Voters } = (await consul.get('operator/autopilot/state')).json;
  expect(Servers[Leader]).toMatchObject({ Name: 'n1', Status: 'leader' });
  expect(Voters).toEqual(Object.keys(Servers));
});

it('has the Raft section of consul info', async () => {
  const { Stats } = (await consul.get('agent/self')).json;
  expect(Stats.raft).toMatchObject({ state: 'Leader', term: '3', num_peers: '2', last_contact: '0' });
  expect(Stats.consul).toMatchObject({ leader: 'true', leader_addr: (await consul.get('status/leader')).json });
});

it.each([
  ['GET', 'snapshot', 404, 'quorate backup save'],
  ['DELETE', 'operator/raft/peer?id=x', 404, 'quorate cluster remove'],
  ['POST', 'operator/raft/transfer-leader', 404, 'quorate cluster transfer-leader'],
  ['PUT', 'operator/autopilot/configuration', 404, 'read-only'],
  ['GET', 'operator/keyring', 404, 'quorate certs'],
  ['PUT', 'agent/join/10.0.0.1', 404, 'quorate cluster add'],
  ['PUT', 'agent/force-leave/n2', 404, 'quorate cluster remove'],
  ['GET', 'health/connect/web', 404, 'no service mesh'],
  ['POST', 'query', 404, 'no prepared queries'],
  ['GET', 'snapshots', 404, 'not a recognized HTTP API endpoint'],
  ['PUT', 'acl/bootstrap', 401, 'ACL support disabled: use "quorate auth"'],
])('%s %s returns %i and mentions %s', async (method, path, status, text) => {
  expect(await consul.request(method, path)).toMatchObject({ status, text: expect.stringContaining(text) });
});
