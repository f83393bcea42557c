/** Lints and renders the Helm chart, and checks that deploy/kubernetes is generated from it. */
import path from 'node:path';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { parseSettings } from '../../../src/member/settings/settings.js';
import { root } from '../../docs/page.js';
import { succeed } from '../podman.js';

const chart = path.join(root, 'deploy/helm/quorate');
const header =
  '# Generated from deploy/helm/quorate by "npm run verify -- manifests chart --update". You may edit your own copy.\n';

async function render(template: string, values: object = {}, namespace = 'quorate'): Promise<string> {
  const options = [`--namespace=${namespace}`, `--show-only=templates/${template}`, '--values=-'];
  const text = await succeed(['helm', 'template', 'quorate', chart, ...options], { input: JSON.stringify(values) });
  return `${text
    .replace(/^# Source: .*\n/gm, '')
    .replace(/^---\n/, '')
    .replace(/\n+---\n/g, '\n---\n')
    .trimEnd()}\n`;
}

const settingsOf = async (values: object = {}, namespace?: string): Promise<string> =>
  parse(await render('settings.yaml', values, namespace)).data['cluster.yml'];
const plain = (file: string) => path.join(root, 'deploy/kubernetes', file);

test('helm lint passes', async () => {
  expect(await succeed(['helm', 'lint', '--strict', chart])).toContain('0 chart(s) failed');
});

test.each(['services.yaml', 'statefulset.yaml', 'disruption-budget.yaml'])('%s matches the chart', async (file) => {
  // Kustomize sets the image and the namespace, and tracks the settings by a hash in the ConfigMap's name.
  const text = (await render(file, { image: { repository: 'quorate', tag: '' } }))
    .replace(/^ {2}namespace: .*\n/gm, '')
    .replace(/^ *annotations:\n *checksum\/settings: .*\n/m, '');
  await expect(header + text).toMatchFileSnapshot(plain(file));
});

test('cluster.yml matches the chart', async () => {
  await expect(header + (await settingsOf())).toMatchFileSnapshot(plain('cluster.yml'));
});

test('xds opens the port on every member and advertises the Service', async () => {
  const settings = parseSettings(await settingsOf({ xds: true }, 'shop'), 'cluster.yml');
  expect(settings.xdsAdvertised).toBe('quorate.shop.svc:7501');
  expect(settings.members[2]?.xdsAddress).toBe('quorate-2.members.shop.svc.cluster.local:7501');
  expect((await render('services.yaml', { xds: true })).match(/port: 7501/g)).toHaveLength(2);
  expect(await render('statefulset.yaml', { xds: true })).toContain('--xds=$(HOST):7501');
});

test('custom settings, namespace and domain produce a valid cluster.yml', async () => {
  const settings = { raft: { election: '3s' }, tls: { clients: 'optional' } };
  const text = await settingsOf({ settings, clusterDomain: 'corp.example' }, 'shop');
  expect(parse(text)).toMatchObject({ ...settings, tls: { clients: 'optional', ca: '/etc/quorate/certs/ca.crt' } });
  expect(parse(text).members[2].peer).toBe('quorate-2.members.shop.svc.corp.example:7201');
  expect(parseSettings(text, 'cluster.yml').members).toHaveLength(3);
});

test('a change of settings changes the pod template', async () => {
  expect(await render('statefulset.yaml', { settings: { quota: '1GiB' } })).not.toBe(await render('statefulset.yaml'));
});

test('the heap follows the memory limit, and scheduling values reach the pod', async () => {
  const placement = { nodeSelector: { disk: 'ssd' }, tolerations: [{ key: 'store', operator: 'Exists' }] };
  const values = { ...placement, memoryMiB: 10_000, storage: { className: 'fast' } };
  const { template, volumeClaimTemplates } = parse(await render('statefulset.yaml', values)).spec;
  expect(template.spec).toMatchObject({ ...placement, containers: [{ resources: { limits: { memory: '10000Mi' } } }] });
  expect(template.spec.containers[0].env).toContainEqual({ name: 'NODE_OPTIONS', value: '--max-old-space-size=6000' });
  expect(volumeClaimTemplates[0].spec.storageClassName).toBe('fast');
});

test.each([
  [{ replicas: 2 }, 'replicas'],
  [{ replicas: 8 }, 'replicas'],
  [{ replicaCount: 5 }, 'replicaCount'],
  [{ memoryMiB: '2Gi' }, 'memoryMiB'],
  [{ onePerNode: 'false' }, 'onePerNode'],
  [{ settings: { members: [] } }, 'settings.members is set by the chart'],
  [{ settings: { tls: { ca: 'other.crt' } } }, 'settings.tls.ca is set by the chart'],
])('%j is rejected', async (values, message) => {
  await expect(render('statefulset.yaml', values)).rejects.toThrow(message);
});
