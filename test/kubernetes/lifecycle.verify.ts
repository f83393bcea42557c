/**
 * The chart's sync as a release of its own, with TLS and authentication: a deleted namespace, an outage of Quorate, and
 * uninstalling. Each test continues with what the last one left.
 */
import { writeFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { api } from '../deploy/control-plane.js';
import { ProcessCluster } from '../deploy/manifests/process-cluster.js';
import type { RunningPod } from '../deploy/manifests/running-pod.js';
import { kubernetesPage, programs } from '../deploy/site.js';
import { exported, imported } from './objects.js';

const cluster = new ProcessCluster();
const { desk, node } = cluster;
const values = {
  members: { enabled: false },
  connection: { endpoints: ['https://quorate.quorate.svc:7101'], caConfigMap: 'quorate-ca' },
  sync: { enabled: true, name: 'eu1', namespaces: { shop: 'prod', trial: 'test' } },
};

const upgrade = () =>
  cluster.type('helm upgrade --install sync deploy/helm/quorate --namespace quorate --values values.json');
const uninstall = () => cluster.type('helm uninstall sync --namespace quorate');
const replicas = () => cluster.ready('quorate', 'sync-quorate-sync-', 2);
const importedSlices = () => cluster.type('kubectl get endpointslices --all-namespaces -l quorate/sync -o name');
const instancesOf = async (service: string): Promise<object[]> =>
  JSON.parse(await cluster.type(`quorate service instances ${service} --json`)).instances;

async function get({ address }: RunningPod, path: string): Promise<string> {
  const response = await fetch(`http://${address}:7401${path}`, { headers: { connection: 'close' } });
  return `${response.status} ${await response.text()}`;
}

/** Imports db, and exports web with enough instances for self-preservation. */
async function addServices(namespace: string): Promise<void> {
  for (const [name, labels] of Object.entries({ db: imported, web: exported }))
    await api('POST', `/api/v1/namespaces/${namespace}/services`, {
      metadata: { name, labels },
      spec: { ports: [{ port: 80 }] },
    });
  await api('POST', `/apis/discovery.k8s.io/v1/namespaces/${namespace}/endpointslices`, {
    metadata: { name: 'web', labels: { ...exported, 'kubernetes.io/service-name': 'web' } },
    addressType: 'IPv4',
    ports: [{ name: '', port: 8080 }],
    endpoints: [1, 2, 3].map((n) => ({ addresses: [`10.0.0.20${n}`] })),
  });
}

test('the sync exports and imports in two namespaces', async () => {
  writeFileSync(desk.file('values.json'), JSON.stringify(values));
  await cluster.anonymously(kubernetesPage.blocks('sh', 'Prepare').join(''));
  await cluster.anonymously(`helm install quorate deploy/helm/quorate --namespace quorate --set settings.raft.election=4s
    kubectl -n quorate create configmap quorate-ca --from-file=certs/ca.crt
    kubectl create namespace shop
    kubectl create namespace trial`);
  await cluster.ready('quorate', 'quorate-', 3);
  cluster.connect();
  await cluster.followNotes(await upgrade());
  for (const [kubernetes, quorate] of Object.entries(values.sync.namespaces)) {
    await cluster.type(`quorate service register ${quorate}/db ${programs}:5432 --detach --ttl 1h`);
    await addServices(kubernetes);
  }
  for (const service of ['prod/web', 'test/web']) await expect.poll(() => instancesOf(service)).toHaveLength(3);
  await expect.poll(async () => (await importedSlices()).match(/db-/g)).toHaveLength(2);
});

test('a deleted namespace fails neither "helm upgrade" nor an alert', async () => {
  const pods = await replicas();
  await cluster.type('kubectl delete namespace trial');
  expect(await upgrade()).toMatch(/WARNING: .*: trial$/m);
  // Open watches outlast the role.
  for (const pod of pods) await expect.poll(() => pod.log).toContain('namespace does not exist');
  const alerting = async () => {
    const text = (await Promise.all(pods.map((pod) => get(pod, '/metrics')))).join('');
    return text.match(/^quorate_sync_(watch_failure|lease_renewal_age|problems)\w*\{namespace="trial".*/gm);
  };
  await expect.poll(async () => new Set((await alerting())?.map((line) => line.split(' ')[1]))).toEqual(new Set(['0']));
  expect([await instancesOf('test/web'), (await instancesOf('prod/web')).length]).toEqual([[], 3]);
});

test('"helm uninstall" removes the imported endpoints and the exported instances', async () => {
  await uninstall();
  expect([await importedSlices(), await instancesOf('prod/web')]).toEqual(['', []]);
  expect(await instancesOf('prod/db')).toHaveLength(1);
  expect(await cluster.type('kubectl -n quorate get jobs,roles,rolebindings,deployments -o name')).toBe('');
});

test('without Quorate, the sync turns unready, keeps running and keeps its endpoints', async () => {
  await upgrade();
  await expect.poll(importedSlices).toContain('db-');
  const [restarted] = await replicas();
  await cluster.type('kubectl -n quorate scale statefulset quorate --replicas 0');
  await expect.poll(() => node.pods('quorate', 'quorate-')).toHaveLength(0);
  await cluster.type(`kubectl -n quorate delete pod ${restarted?.pod.metadata.name}`);
  await expect.poll(() => node.pods('quorate', 'sync-quorate-sync-')).toHaveLength(2);
  for (const pod of node.pods('quorate', 'sync-quorate-sync-')) {
    await expect.poll(() => get(pod, '/readyz')).toMatch(/^503 Quorate has been unreachable for \d\d s/);
    expect(await get(pod, '/metrics')).toMatch(/^quorate_sync_unreachable_seconds\{target="quorate"\} [1-9]/m);
    expect(await pod.probe('livenessProbe')).toBe(true);
    expect(pod.log).not.toContain('exited with');
  }
  expect(await importedSlices()).toContain('db-');
});

test('"helm uninstall" also removes the endpoints without Quorate', async () => {
  await uninstall();
  expect(await importedSlices()).toBe('');
  expect(node.logs).toContain('the exported instances will expire within 10 minutes');
});
