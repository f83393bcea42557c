/** Single sign-on in a real cluster: across members, through a killed leader, in the audit log and in a backup. */
import { expect, it, onTestFinished } from 'vitest';
import { connect } from '../../src/client/index.js';
import { TestCluster } from '../support/cluster.js';
import { restoreInPlace, saveBackup } from '../support/restore.js';
import { finishSso, logInWith, startSso } from '../support/sso-login.js';
import { ann, clientId, SsoProvider } from '../support/sso-provider.js';

async function startSite(members: number) {
  const [cluster, provider] = await Promise.all([TestCluster.start({ members }), SsoProvider.start()]);
  onTestFinished(async () => void (await Promise.all([cluster.stop(), provider.close()])));
  const { auth, issuers } = cluster.client();
  await auth.addRole('web', ['config write prod/*']);
  await issuers.create('corp', provider.url, { clientId, groupMap: [{ group: '/web', role: 'web' }] });
  await auth.enable('root', 'a long password');
  const clientOf = (options: object, endpoints = cluster.endpoints) => {
    const client = connect({ endpoints, timeoutMs: 30_000, ...options });
    onTestFinished(() => client.close());
    return client;
  };
  return { cluster, provider, clientOf, admin: clientOf({ user: 'root', password: 'a long password' }) };
}

it('finishes at another member a login that the killed leader started, and audits it', async () => {
  const { cluster, provider, clientOf, admin } = await startSite(3);
  const { members, leaderId } = await admin.cluster.members();
  const leader = members.find(({ id }) => id === leaderId)?.name ?? '';
  const [second = '', third = ''] = cluster.others(leader).map((name) => cluster.member(name).client);
  const { url, flow } = await startSso(cluster.member(leader).client);
  await cluster.kill(leader);
  await admin.config.put('prod/a', 'after the election');
  const { session } = await finishSso(second, flow, (await provider.visit(url))?.search);
  await clientOf({ token: session }, [third]).config.put('prod/b', '1');
  provider.person = { ...ann, groups: [] };
  await expect(logInWith(provider, second)).rejects.toMatchObject({ reason: 'SSO_REJECTED' });

  const who = { user: 'corp/ann', via: 'sso', sub: ann.sub };
  const entriesAt = async (member: string) => (await admin.audit.list(member, { who: who.user, logins: true })).entries;
  expect(await entriesAt(second)).toMatchObject([
    { ...who, action: 'user add', name: who.user, detail: 'web' },
    { ...who, action: 'login', outcome: 'ok' },
    { ...who, action: 'user roles', detail: undefined },
    { ...who, action: 'login', outcome: 'SSO_REJECTED' },
  ]);
  expect(await entriesAt(third)).toMatchObject([{ ...who, action: 'config put' }]);
  const printed = cluster.members.map(({ name }) => cluster.output(name)).join();
  const secrets = [session, flow, ...provider.issued.flatMap((each) => [each.id_token, each.access_token])];
  expect(secrets.filter((secret) => printed.includes(secret))).toEqual([]);
});

it('restores people from a backup, but not their sessions', async () => {
  const { cluster, provider, clientOf, admin } = await startSite(1);
  const [endpoint = ''] = cluster.endpoints;
  const before = await logInWith(provider, endpoint);
  await admin.auth.disable();
  await saveBackup(cluster, 'backup');
  await restoreInPlace(cluster, 'backup');

  provider.person = { ...ann, preferred_username: 'renamed' };
  const after = await logInWith(provider, endpoint);
  expect(await clientOf({ token: after.session }).auth.whoAmI()).toMatchObject({ user: 'corp/ann', by: 'sso' });
  expect(await clientOf({ token: before.session }).auth.whoAmI()).toMatchObject({ user: undefined });
});
