/**
 * Runs the chart's members, sync and agent, and deploy/kubernetes/sidecar.yaml, with their real commands and probes.
 * The commands come from the docs and the chart's notes. RBAC, Pod Security, TLS and authentication are on.
 */
import { Resolver } from 'node:dns/promises';
import { writeFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { Page } from '../../docs/page.js';
import { until } from '../../support/until.js';
import { kubernetesPage, programs } from '../site.js';
import { ProcessCluster } from './process-cluster.js';
import { nodeAddress } from './process-node.js';

const cluster = new ProcessCluster();
const { desk, node } = cluster;
const guide = new Page('docs/guides/kubernetes-sidecar.md');

const type = (commands: string) => cluster.type(commands);
const follow = (page: Page, heading: string) => type(page.blocks('sh', heading).join(''));
const soon = <T>(what: string, probe: () => T | false | Promise<T | false>) => until(what, probe, 90_000, 1_000);

const instancesOf = async (service: string): Promise<{ id: string; status: string; version: string }[]> =>
  JSON.parse(await type(`quorate service instances ${service} --json`)).instances;

async function registered(service: string, sync: string, count: number) {
  const pods = await cluster.ready('prod', 'web-', count);
  const wanted = pods.map(({ pod }) => `${sync}.${pod.metadata.name} UP`).sort();
  await soon(`the pods are instances of ${service}`, async () => {
    const found = (await instancesOf(service)).map(({ id, status }) => `${id} ${status}`);
    return found.sort().join() === wanted.join();
  });
  return pods;
}

const having = (limit: number) => node.pods('prod', 'web-').filter(({ log }) => log.includes(`limit=${limit};`));

const releaseBadValue = (flags = '') => type(`${guide.blocks('sh', 'Release a change')[1]?.trim()} ${flags}`);

const shows = (query: string, wanted: RegExp) =>
  soon(`${query} shows ${wanted}`, async () => wanted.test(await type(`kubectl -n prod get ${query}`)));

test('members start with DNS, Nacos, extra CAs and an unquoted "off"', async () => {
  writeFileSync(
    desk.file('values.yaml'),
    `{ dns: true, nacos: true, extraCAs: { configMap: corp }, serviceAccount: { mountToken: true },
      settings: { audit: { mode: off }, raft: { election: 4s }, tls: { plain: [${programs}] } } }`,
  );
  const [prepare = ''] = kubernetesPage.blocks('sh', 'Prepare');
  const [install = ''] = kubernetesPage.blocks('sh', 'Install with Helm');
  await desk.type(prepare);
  await desk.type(`quorate secrets keygen k1
    kubectl -n quorate create secret generic quorate-keys --from-file=secrets.keys
    kubectl -n quorate create configmap corp --from-file=ca.crt=api/apiserver.crt
    ${install.split(' &&')[0]} --values values.yaml`);
  const [member] = await cluster.ready('quorate', 'quorate-', 3);
  const resolver = new Resolver();
  resolver.setServers([`${member?.address}:7301`]);
  expect(await resolver.resolve4('0a000005.addr.quorate')).toEqual(['10.0.0.5']);
  cluster.connect();
  await type('quorate grant anonymous service read default');
  const response = await fetch(`http://${member?.address}:8848/nacos/v1/ns/instance/list?serviceName=web`);
  expect(await response.json()).toMatchObject({ hosts: [] });
  expect(member?.log).not.toContain('extra certs');
  await type('quorate revoke anonymous service read default');
});

test("the sync becomes ready with the grants and the rule in the chart's notes", async () => {
  await type(
    'kubectl create namespace prod; kubectl label namespace prod pod-security.kubernetes.io/enforce=restricted',
  );
  const commands = kubernetesPage.blocks('sh', 'Run the sync').join('');
  await cluster.followNotes(await type(`${commands.trimEnd()},sync.secrets=true`));
  for (const pod of await cluster.ready('quorate', 'quorate-sync-', 2))
    expect(await pod.probe('livenessProbe')).toBe(true);
});

test('a program starts with its files and can read its secret', async () => {
  await type('quorate secrets use k1; printf hidden | quorate config put prod/web/password --secret -');
  await follow(guide, 'Deploy the program');
  for (const { log } of await registered('prod/web', 'eu1', 3)) {
    expect(log).toContain('password=hidden;');
    expect(log).not.toContain('web exited');
  }
});

test("the chart's roles allow every kind of request that the sync makes", async () => {
  await type(`quorate service register prod/db 10.0.0.250:5432 --detach --ttl 10m
    kubectl -n prod create service clusterip db --tcp=5432
    kubectl -n prod patch service db --type=json --patch '[{ "op": "remove", "path": "/spec/selector" }]'
    kubectl -n prod create configmap web
    kubectl -n prod create secret generic web
    kubectl -n prod annotate configmap/web secret/web quorate/prefix=web/
    kubectl -n prod label service/db configmap/web secret/web quorate/import=true
    kubectl -n prod annotate service web quorate/version-label=app.kubernetes.io/name`);
  const slices = 'endpointslices -l quorate/sync=eu1 -o jsonpath={.items[*].endpoints[*].addresses}';
  await shows(slices, /10\.0\.0\.250/);
  await shows('configmap web -o jsonpath={.data}', /limits\.json/);
  await shows('secret web -o jsonpath={.data.password}', new RegExp(btoa('hidden')));
  // The ConfigMap does not get the secret.
  await shows('events --field-selector involvedObject.kind=ConfigMap -o jsonpath={.items[*].reason}', /ImportFailed/);
  await soon('pod labels are copied', async () =>
    (await instancesOf('prod/web')).every(({ version }) => version === 'web'),
  );
  await type('kubectl -n prod label service/db configmap/web secret/web quorate/import-');
  await shows(slices, /^\s*$/);
  for (const { log } of node.pods('quorate', 'quorate-sync-')) expect(log).not.toContain('responded with 403');
});

test('a good release is promoted as healthy, although its canary is deleted', async () => {
  const [good = ''] = guide.blocks('sh', 'Release a change');
  const deleteCanary = async () => {
    const canary = await soon('a pod has the release', () => having(20)[0] ?? false);
    await type(`kubectl -n prod delete pod ${canary.pod.metadata.name}`);
  };
  const [output] = await Promise.all([type(good), deleteCanary()]);
  expect(output).toMatch(/: promoted: only health checks passed/);
  await registered('prod/web', 'eu1', 3);
  await soon('all pods have the release', () => having(20).length === 3);
});

test('a failed readiness probe rolls a bad release back before it reaches a second pod', async () => {
  const output = await releaseBadValue().catch(String);
  expect(output).toContain('was not promoted');
  expect(having(0)).toHaveLength(1);
  expect(output).toContain(`prod/web/eu1.${having(0)[0]?.pod.metadata.name}: reports DOWN`);
  await registered('prod/web', 'eu1', 3);
  expect(await type('quorate config get prod/web/limits.json')).toContain('20');
});

test('control: if the probe ignores the files, the same release reaches every pod', async () => {
  await type(`sed 's|path: /ready|path: /|' deploy/kubernetes/sidecar.yaml | kubectl -n prod apply -f -
    kubectl -n prod rollout status deployment web`);
  await registered('prod/web', 'eu1', 3);
  expect(having(0)).toEqual([]);
  expect(await releaseBadValue('--again')).toMatch(/: promoted\b/);
  await soon('all pods have the release', () => having(0).length === 3);
});

test('a release without members runs the agent with a copy of the keys, and a sync with a stored token', async () => {
  // The members' issuer has the same URL and keys, so it has to go.
  await type(`helm upgrade quorate deploy/helm/quorate --namespace quorate --reuse-values --set sync.enabled=false
    quorate issuer remove eu1`);
  const sync = 'sync.enabled=true,sync.name=eu2,sync.namespaces.prod=other,sync.tokenSecret=sync';
  const commands = kubernetesPage.blocks('sh', 'Run the agent').join('');
  await cluster.followNotes(await type(`${commands.trimEnd()} --set ${sync}`));
  const [agent] = await cluster.ready('quorate-agent', 'quorate-agent-', 1);
  expect(agent?.address).toBe(nodeAddress);
  expect(await (await fetch(`http://${nodeAddress}:8500/v1/status/leader`)).text()).toContain('quorate-');
  await registered('other/web', 'eu2', 3);
});
