/** Lints and renders the Helm chart, and checks that deploy/kubernetes is generated from it. */
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { describe, expect, test } from 'vitest';
import { parse, parseAllDocuments } from 'yaml';
import { missingAllocatorVariables } from '../../../src/base/system/allocator.js';
import { parseSettings } from '../../../src/member/settings/settings.js';
import { Page, root } from '../../docs/page.js';
import { succeed } from '../podman.js';

const chart = path.join(root, 'deploy/helm/quorate');
const header =
  '# Generated from deploy/helm/quorate by "npm run verify -- manifests chart --update". You may edit your own copy.\n';

/** @param template `*` renders all templates */
async function render(template: string, values: object | string = {}, namespace = 'quorate'): Promise<string> {
  const options = [`--namespace=${namespace}`, `--show-only=templates/${template}`, '--values=-'];
  const input = typeof values === 'string' ? values : JSON.stringify(values);
  const text = await succeed(['helm', 'template', 'quorate', chart, ...options], { input });
  return `${text
    .replace(/^# Source: .*\n/gm, '')
    .replace(/^---\n/, '')
    .replace(/\n+---\n/g, '\n---\n')
    .trimEnd()}\n`;
}

const settingsOf = async (values: object | string = {}, namespace?: string): Promise<string> =>
  parse(await render('settings.yaml', values, namespace)).data['cluster.yml'];
const plain = (file: string) => path.join(root, 'deploy/kubernetes', file);
const objectsIn = (text: string) => parseAllDocuments(text).map((document) => document.toJS());
const podIn = (text: string) => objectsIn(text).find(({ spec }) => spec?.template).spec.template.spec;

const sync = { enabled: true, name: 'eu1', namespaces: { shop: 'prod', 'shop-test': 'test' } };
const { regionSync } = parse(new Page('docs/guides/regions.md').blocks('yaml', 'With Helm').join(''));
const agent = { enabled: true };
const workloads = ['statefulset.yaml', 'sync.yaml', 'region-sync.yaml', 'agent.yaml'];
const outside = { members: { enabled: false }, connection: { endpoints: ['10.0.0.1:7101', '10.0.0.2:7101'] } };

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

test.each([512, 1_791, 1_792])("a member with %i MiB gets malloc's variables if it needs them", async (memoryMiB) => {
  const own = { name: 'MALLOC_ARENA_MAX', value: '4' };
  for (const env of [[], [own]]) {
    const missing = missingAllocatorVariables(env.length > 0 ? { [own.name]: own.value } : {}, memoryMiB * 1024 ** 2);
    const expected = [...env, ...Object.entries(missing).map(([name, value]) => ({ name, value }))];
    const all: (typeof own)[] = podIn(await render('statefulset.yaml', { memoryMiB, env })).containers[0].env;
    expect(new Set(all.filter(({ name }) => name.startsWith('MALLOC_')))).toEqual(new Set(expected));
  }
});

test('xds opens the port on every member and advertises the Service', async () => {
  const settings = parseSettings(await settingsOf({ xds: true }, 'shop'), 'cluster.yml');
  expect(settings.xdsAdvertised).toBe('quorate.shop.svc:7501');
  expect(settings.members[2]?.xdsAddress).toBe('quorate-2.members.shop.svc.cluster.local:7501');
  expect((await render('services.yaml', { xds: true })).match(/port: 7501/g)).toHaveLength(2);
  expect(await render('statefulset.yaml', { xds: true })).toContain('--xds=$(HOST):7501');
});

test('dns and nacos open their ports on every member and on the Service', async () => {
  const values = { dns: true, nacos: true };
  const host = 'quorate-2.members.quorate.svc.cluster.local';
  expect(parseSettings(await settingsOf(values), 'cluster.yml').members[2]).toMatchObject({
    dnsAddress: `${host}:7301`,
    nacosAddress: `${host}:8848`,
  });
  const [member] = podIn(await render('statefulset.yaml', values)).containers;
  expect(member.args.slice(-2)).toEqual(['--dns=$(HOST):7301', '--nacos=$(HOST):8848']);
  const [, { spec }] = objectsIn(await render('services.yaml', values));
  expect(spec.ports.slice(1)).toMatchObject([
    { port: 7301, protocol: 'UDP' },
    { port: 7301 },
    { port: 8848 },
    { port: 9848 },
  ]);
});

test('members accept an unquoted "off", which Helm renders as false', async () => {
  const text = await settingsOf('settings: { audit: { mode: off }, retention: { compaction: off } }');
  expect(text).toContain('mode: false');
  const { audit, retention } = parseSettings(text, 'cluster.yml');
  expect([audit.mode, retention.compactionMs]).toEqual(['off', undefined]);
});

test.each(workloads)('variables and extra CAs reach %s', async (template) => {
  const env = [
    { name: 'GREETING', value: 'a: "b"\n- c' },
    { name: 'KEY', valueFrom: { secretKeyRef: { name: 'keys', key: 'a' } } },
  ];
  const values = {
    env,
    sync: { ...sync, env },
    regionSync: { ...regionSync, env },
    agent: { ...agent, env },
    extraCAs: { configMap: 'corp', key: 'a.pem' },
  };
  const { containers, volumes } = podIn(await render(template, values));
  const bundle = { name: 'NODE_EXTRA_CA_CERTS', value: '/etc/quorate/extra-cas/ca.crt' };
  expect(containers[0].env.slice(-3)).toEqual([bundle, ...env]);
  expect(containers[0].volumeMounts.at(-1)).toMatchObject({ name: 'extra-cas', mountPath: path.dirname(bundle.value) });
  expect(volumes.at(-1)).toEqual({
    name: 'extra-cas',
    configMap: { name: 'corp', items: [{ key: 'a.pem', path: 'ca.crt' }] },
  });
});

describe.each(workloads)('the pods of %s', (file) => {
  /** Gives the values to this workload only. */
  async function templateWith(own: object) {
    const values = {
      ...(file === 'statefulset.yaml' && own),
      sync: { ...sync, ...(file === 'sync.yaml' && own) },
      regionSync: { ...regionSync, ...(file === 'region-sync.yaml' && own) },
      agent: { ...agent, ...(file === 'agent.yaml' && own) },
    };
    return objectsIn(await render(file, values)).find(({ spec }) => spec?.template).spec.template;
  }

  test('take labels, annotations, a priority class and volumes', async () => {
    const volume = { name: 'tmp', emptyDir: {} };
    const mount = { name: 'tmp', mountPath: '/tmp' };
    const [labels, annotations] = [{ team: 'on', tier: '1' }, { note: 'a: "b"\n- c' }];
    const { metadata, spec } = await templateWith({
      ...{ podLabels: labels, podAnnotations: annotations, priorityClassName: 'high' },
      ...{ extraVolumes: [volume], extraVolumeMounts: [mount] },
    });
    expect(metadata).toMatchObject({ labels: { ...(await templateWith({})).metadata.labels, ...labels }, annotations });
    expect(spec.priorityClassName).toBe('high');
    expect(spec.volumes).toContainEqual(volume);
    expect(spec.containers[0].volumeMounts).toContainEqual(mount);
  });

  test('leave the user ID to OpenShift, and keep the other defaults', async () => {
    const { spec } = await templateWith({
      podSecurityContext: { runAsUser: null, runAsGroup: null, fsGroup: null, supplementalGroups: [1000680000] },
      securityContext: { readOnlyRootFilesystem: false },
    });
    expect(spec.securityContext).toEqual({
      runAsNonRoot: true,
      fsGroupChangePolicy: 'OnRootMismatch',
      seccompProfile: { type: 'RuntimeDefault' },
      supplementalGroups: [1000680000],
    });
    expect(spec.containers[0].securityContext).toEqual({
      allowPrivilegeEscalation: false,
      readOnlyRootFilesystem: false,
      capabilities: { drop: ['ALL'] },
    });
  });

  test('can go without security contexts', async () => {
    const { spec } = await templateWith({ podSecurityContext: null, securityContext: null });
    expect([spec.securityContext, spec.containers[0].securityContext]).toEqual([undefined, undefined]);
  });

  test("reject the selector's label and the chart's volume names", async () => {
    await expect(templateWith({ podLabels: { 'app.kubernetes.io/name': 'a' } })).rejects.toThrow('is set by the chart');
    await expect(templateWith({ extraVolumes: [{ name: 'data' }] })).rejects.toThrow('is used by the chart');
  });
});

test("the members' security context does not reach the sync", async () => {
  const values = { podSecurityContext: { runAsUser: null, fsGroup: 7 }, sync };
  expect(podIn(await render('sync.yaml', values)).securityContext).toMatchObject({ runAsUser: 10001, fsGroup: 10001 });
});

test('backups go to a shared claim or to a second volume of each member', async () => {
  const shared = podIn(await render('statefulset.yaml', { backups: { existingClaim: 'nfs' } }));
  expect(shared.volumes).toContainEqual({ name: 'backups', persistentVolumeClaim: { claimName: 'nfs' } });
  const values = { backups: { size: '50Gi', className: 'slow' }, settings: { snapshots: { keep: 3 } } };
  const { template, volumeClaimTemplates } = parse(await render('statefulset.yaml', values)).spec;
  expect(volumeClaimTemplates[1]).toMatchObject({
    metadata: { name: 'backups' },
    spec: { storageClassName: 'slow', resources: { requests: { storage: '50Gi' } } },
  });
  const { snapshots } = parse(await settingsOf(values));
  expect(snapshots.keep).toBe(3);
  for (const { containers } of [shared, template.spec])
    expect(containers[0].volumeMounts).toContainEqual({ name: 'backups', mountPath: snapshots.directory });
});

test("diagnostic-mode.yaml has the effect of the chart's diagnosticMode", async () => {
  const patch = ['--filename', plain('statefulset.yaml'), '--patch-file', plain('diagnostic-mode.yaml')];
  const patched = parse(await succeed(['kubectl', 'patch', '--local', '--output=yaml', ...patch])).spec.template;
  const values = { diagnosticMode: true, image: { repository: 'quorate', tag: '' } };
  // Kubernetes reads 0440 as octal.
  const { template } = parse(await render('statefulset.yaml', values), { version: '1.1' }).spec;
  expect(template.metadata).toMatchObject(patched.metadata);
  expect(patched.spec).toEqual(template.spec);
  expect(patched.metadata.annotations).toEqual({ 'quorate/diagnostic-mode': 'true' });
});

test("only the clients' Service takes the type", async () => {
  const spec = { type: 'LoadBalancer', loadBalancerSourceRanges: ['10.20.0.0/16'] };
  const annotations = { internal: 'true' };
  const [members, clients] = objectsIn(await render('services.yaml', { service: { ...spec, annotations } }));
  expect(clients).toMatchObject({ metadata: { annotations }, spec });
  expect(members.spec.type).toBeUndefined();
});

test("the sync gets its options, and of the members' Secret only the CA certificate", async () => {
  const values = { listen: '::', sync: { ...sync, secrets: true, importNetworks: ['10.20.0.0/16', 'fd00::/8'] } };
  const { containers, volumes } = podIn(await render('sync.yaml', values));
  expect(containers[0].command.join(' ')).toMatch(/^node (--\S+ )+\/usr\/local\/bin\/quorate$/);
  expect(containers[0].args.join(' ')).toBe(
    'kubernetes sync --name=eu1 --namespace=shop=prod --namespace=shop-test=test --secrets --import-network=10.20.0.0/16 --import-network=fd00::/8 --listen=[::]:7401',
  );
  expect(volumes[0].projected.sources).toEqual([
    { serviceAccountToken: { path: 'token', audience: 'quorate', expirationSeconds: 600 } },
    { secret: { name: 'quorate-certs', items: [{ key: 'ca.crt', path: 'ca.crt' }] } },
  ]);
});

test('the region sync has two replicas, and reads the source from a context beside its token and CA', async () => {
  const values = { regionSync: { ...regionSync, services: ['prod/pay*', 'shop/*'], always: true } };
  const objects = objectsIn(await render('region-sync.yaml', values));
  const [{ data }, { spec }, budget] = ['ConfigMap', 'Deployment', 'PodDisruptionBudget'].map((wanted) =>
    objects.find(({ kind }) => kind === wanted),
  );
  const { containers, volumes } = spec.template.spec;
  expect([spec.replicas, budget.spec.selector]).toEqual([2, spec.selector]);
  expect(containers[0].args.join(' ')).toBe(
    'region sync --name=eu --source-context=source --services=prod/pay* --services=shop/* --always --listen=0.0.0.0:7401',
  );
  expect(JSON.parse(data['contexts.json']).contexts).toEqual({
    source: { endpoints: regionSync.source.endpoints, cacert: 'ca.crt', tokenFile: 'token' },
  });
  const { mountPath } = containers[0].volumeMounts[0];
  expect(containers[0].env).toContainEqual({ name: 'QUORATE_CONTEXTS_FILE', value: `${mountPath}/contexts.json` });
  expect(volumes[0].projected.sources).toEqual([
    { configMap: { name: 'quorate-region-sync' } },
    { secret: { name: 'eu-token', items: [{ key: 'token', path: 'token' }] } },
    { configMap: { name: 'eu-ca', items: [{ key: 'ca.crt', path: 'ca.crt' }] } },
  ]);
});

test("a change of the source replaces the region sync's pods, and its CA is optional", async () => {
  const objectsWith = async (source: object) =>
    objectsIn(await render('*', { ...outside, regionSync: { ...regionSync, source } }));
  const templateIn = (objects: ReturnType<typeof objectsIn>) =>
    objects.find(({ kind }) => kind === 'Deployment').spec.template;
  const changed = await objectsWith({ endpoints: ['https://eu.example.com:7101'], tokenSecret: 'eu-token' });
  expect(new Set(changed.map(({ metadata }) => metadata.name))).toEqual(new Set(['quorate-region-sync']));
  expect(JSON.stringify(changed)).not.toContain('ca.crt');
  expect(templateIn(changed).metadata).not.toEqual(templateIn(await objectsWith(regionSync.source)).metadata);
});

test("the guide's values for outside members give the sync their endpoints and CA", async () => {
  const [values = ''] = new Page('docs/operations/kubernetes.md').blocks('yaml', 'With members outside Kubernetes');
  const pod = podIn(await render('*', values));
  expect(pod.containers[0].env).toContainEqual({
    name: 'QUORATE_ENDPOINTS',
    value: parse(values).connection.endpoints.join(),
  });
  expect(JSON.stringify(pod.volumes)).toContain('"quorate-ca"');
});

test('a release without members has only the objects of the sync', async () => {
  const text = await render('*', { ...outside, sync });
  expect(new Set(objectsIn(text).map(({ metadata }) => metadata.name))).toEqual(
    new Set(['quorate-sync', 'quorate:quorate-sync']),
  );
  expect(podIn(text).containers[0].env).toEqual([
    { name: 'QUORATE_ENDPOINTS', value: '10.0.0.1:7101,10.0.0.2:7101' },
    { name: 'QUORATE_TOKEN_FILE', value: '/var/run/secrets/quorate/token' },
  ]);
});

test('"helm template" leaves out the uninstall hook, which "kubectl apply" would run at once', async () => {
  expect(await render('*', { sync })).not.toContain('cleanup');
});

test("agent.yaml runs the agent with the chart's command, ports and probe", async () => {
  const values = { agent: { ...agent, definitionsConfigMap: 'definitions' } };
  const [{ args, ports, readinessProbe, resources, securityContext }] = podIn(
    await render('agent.yaml', values),
  ).containers;
  expect(podIn(readFileSync(plain('agent.yaml'), 'utf8')).containers).toMatchObject([
    { args, ports, readinessProbe, resources, securityContext },
  ]);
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
  [{ env: [{ name: 'HOST', value: 'a' }] }, 'HOST is set by the chart'],
  [{ env: [{ name: 'DEBUG', value: true }] }, 'env'],
  [{ members: { enabled: null } }, 'enabled'],
  [{ service: { type: 'ExternalName' } }, 'type'],
  [{ podLabels: { tier: 1 } }, 'podLabels'],
  [{ backups: { size: '1Gi', existingClaim: 'nfs' } }, 'not both'],
  [{ backups: { size: '1Gi' }, settings: { snapshots: { directory: '/a' } } }, 'directory is set by the chart'],
  [{ settings: { snapshots: { keep: 3 } } }, 'needs a volume'],
  [outside, 'nothing to install'],
  [{ members: { enabled: false }, sync }, 'connection.endpoints is required'],
  [{ connection: { endpoints: ['10.0.0.1'] } }, 'endpoints'],
  [{ sync: { ...sync, name: '' } }, 'sync.name is required'],
  [{ sync: { ...sync, name: 'EU_1' } }, 'name'],
  [{ sync: { ...sync, namespaces: { a: 'prod', b: 'prod' } } }, 'give each its own'],
  [{ sync: { ...sync, namespaces: {} } }, 'sync.namespaces is required'],
  [{ sync: { ...sync, namespaces: ['shop'] } }, 'namespaces'],
  [{ sync: { ...sync, namespaces: { shop: 'prod; ls' } } }, 'namespaces'],
  [{ sync: { ...sync, importNetworks: ['10.20.0.0'] } }, 'importNetworks'],
  [{ sync: { ...sync, env: [{ name: 'QUORATE_TOKEN', value: 'a' }] } }, 'QUORATE_TOKEN is set by the chart'],
  [{ regionSync: { ...regionSync, name: '' } }, 'regionSync.name is required'],
  [{ regionSync: { ...regionSync, name: 'EU' } }, 'name'],
  [{ regionSync, sync: { ...sync, name: 'eu' } }, 'the same as sync.name'],
  [{ regionSync: { ...regionSync, services: [] } }, 'regionSync.services is required'],
  ...['prod', '*', 'prod/*pay', 'prod/a/b', "prod/a'; ls", 'prod/$(A)'].map((service): [object, string] => [
    { regionSync: { ...regionSync, services: [service] } },
    'services',
  ]),
  [{ regionSync: { ...regionSync, always: 'false' } }, 'always'],
  [{ regionSync: { ...regionSync, source: null } }, 'source.endpoints is required'],
  [{ regionSync: { ...regionSync, source: { ...regionSync.source, endpoints: ['eu-1'] } } }, 'endpoints'],
  [{ regionSync: { ...regionSync, source: { ...regionSync.source, tokenSecret: '' } } }, 'tokenSecret is required'],
  [{ regionSync: { ...regionSync, source: { ...regionSync.source, token: 'a' } } }, 'token'],
  [{ regionSync: { ...regionSync, env: [{ name: 'QUORATE_CONTEXTS_FILE' }] } }, 'is set by the chart'],
  [{ members: { enabled: false }, regionSync }, 'connection.endpoints is required'],
])('%j is rejected', async (values, message) => {
  await expect(render('statefulset.yaml', values)).rejects.toThrow(message);
});
