/**
 * Runs the procedures of the Kubernetes guides from their own text, with TLS and authentication, under OpenShift's user
 * IDs. One client outside Kubernetes and the pods of the sidecar guide keep running throughout.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { connect as connectTls } from 'node:tls';
import { afterAll, expect, onTestFinished, test } from 'vitest';
import { connect, type QuorateClient } from '../../../src/client/index.js';
import { Page } from '../../docs/page.js';
import { ViewObserver } from '../../support/observers.js';
import { until } from '../../support/until.js';
import { underLoad } from '../load.js';
import { kubernetesPage as guide, programs } from '../site.js';
import { Stranger } from '../stranger.js';
import { commandsIn, ProcessCluster } from './process-cluster.js';

const cluster = new ProcessCluster();
const { desk, node } = cluster;
const backups = new Page('docs/operations/kubernetes-backups.md');
const stop = 'Stop the members';
const restore = 'Restore the data and start the members';
/** Stands in for quorate.example.com. */
const loadBalancer = programs;

let client: QuorateClient;
let web: ViewObserver;

const soon = <T>(what: string, probe: () => T | false | Promise<T | false>) => until(what, probe, 90_000, 500);
const kubectl = (line: string) => cluster.type(`kubectl ${line}`);
const claims = async () => (await kubectl('-n quorate get pvc -o jsonpath={.items[*].metadata.name}')).split(' ');
const voters = async () => (await client.cluster.members()).members.filter(({ learner }) => !learner).length;
const text = async (name: string) => (await client.config.get(name, { timeoutMs: 60_000 }))?.text();
const imported = () =>
  kubectl('-n prod get endpointslices -l quorate/sync=eu1 -o jsonpath={.items[*].endpoints[*].addresses}');

async function follow(page: Page, heading: string): Promise<string> {
  let output = '';
  for (const block of page.blocks('sh', heading))
    output += await cluster.type(block.replaceAll('quorate.example.com', loadBalancer));
  return output;
}

/** Runs commands in a terminal, and types root's password at the prompt. */
function inTerminal(commands: string): Promise<string> {
  writeFileSync(desk.file('typed.sh'), commands);
  return cluster.anonymously(`: > screen
    (until grep -qi 'password for\\|^script done' screen; do sleep 0.2; done; echo '${desk.rootPassword}') |
      script --quiet --return --flush --command 'sh typed.sh' screen`);
}

/** Checks that the pods, which log in with their service accounts, still get changes. */
async function expectPodsToFollow(limit: number): Promise<void> {
  await client.config.put('prod/web/limits.json', JSON.stringify({ limit }));
  await soon('all pods have the change', () =>
    node.pods('prod', 'web-').every(({ log }) => log.includes(`limit=${limit};`)),
  );
  expect(web.minInstances).toBe(3);
}

async function install(flags = ''): Promise<string> {
  const [command = ''] = guide.blocks('sh', 'Install with Helm');
  return cluster.type(command.replace(' &&', ` --values policies.yaml --values values.yaml ${flags} &&`));
}

afterAll(async () => {
  await web?.close();
  await client?.close();
});

test('install without serving an anonymous request, and connect from the workstation', async () => {
  writeFileSync(desk.file('policies.yaml'), guide.blocks('yaml', 'Pod policies').join(''));
  writeFileSync(
    desk.file('values.yaml'),
    '{ serviceAccount: { mountToken: true }, settings: { raft: { election: 4s } } }',
  );
  await follow(guide, 'Prepare');
  await cluster.anonymously(`quorate secrets keygen k1
    kubectl -n quorate create secret generic quorate-keys --from-file=secrets.keys`);
  const stranger = new Stranger(() => node.pods('quorate', 'quorate-').map(({ address }) => address));
  onTestFinished(() => stranger.stop());
  const [check = ''] = commandsIn(await install());
  await stranger.expectDenied();
  expect(await inTerminal(check)).toContain('leader');

  const [, , status = ''] = guide.blocks('sh', 'Connect from your workstation');
  cluster.connect();
  expect((await inTerminal(status)).match(/leader|follower/g)).toHaveLength(3);
});

test("the certificates cover each of the Service's names", async () => {
  for (const servername of ['quorate', 'quorate.quorate', 'quorate.quorate.svc', 'quorate.quorate.svc.cluster.local'])
    await handshake('127.0.0.1', servername);
});

function handshake(host: string, servername = ''): Promise<true> {
  return new Promise((resolve, reject) => {
    const socket = connectTls({ host, port: 7101, servername, ca: desk.ca }, () => {
      socket.destroy();
      resolve(true);
    }).on('error', reject);
  });
}

test('connect a program outside Kubernetes', async () => {
  await follow(guide, 'Connect programs outside Kubernetes');
  expect(await kubectl('-n quorate get service quorate -o jsonpath={.spec.type}')).toBe('LoadBalancer');
  expect(await kubectl('-n quorate get secret quorate-certs -o jsonpath={.data}')).toContain('"root.hash"');
  node.forward(loadBalancer, 7101, () => node.endpointOf('quorate', 'quorate'));
  for (const { sandbox } of node.pods('quorate', 'quorate-')) await sandbox.syncVolumes();
  await soon('all members have the new certificates', async () => {
    const attempts = await Promise.allSettled([1, 2, 3].map(() => handshake(loadBalancer)));
    return attempts.every(({ status }) => status === 'fulfilled');
  });
  await cluster.type('quorate token create outside --secrets --out outside.token');
  client = connect({
    endpoints: `https://${loadBalancer}:7101`,
    tls: { ca: desk.ca },
    tokenFile: desk.file('outside.token'),
  });
  await client.registry.register({ namespace: 'prod', service: 'db', id: 'a', address: programs, port: 5432 });
});

test('run the sync, and pods that use workload identity', async () => {
  await cluster.type('kubectl create namespace prod');
  await cluster.followNotes(await follow(guide, 'Run the sync'));
  await cluster.type('quorate secrets use k1; printf hidden | quorate config put prod/web/password --secret -');
  await follow(new Page('docs/guides/kubernetes-sidecar.md'), 'Deploy the program');
  await cluster.type(`kubectl -n prod create service clusterip db --tcp=5432
    kubectl -n prod patch service db --type=json --patch '[{ "op": "remove", "path": "/spec/selector" }]'
    kubectl -n prod label service db quorate/import=true`);
  web = await ViewObserver.of(client, 'web');
  await soon('the pods are exported', () => Object.keys(web.now ?? {}).length === 3);
  web.forget();
  await soon('the outside program is imported', async () => (await imported()).includes(programs));
});

test('schedule backups, which rolls out a change', async () => {
  await cluster.type(`kubectl -n quorate create --filename - <<< '{ "apiVersion": "v1", "kind": "PersistentVolumeClaim",
    "metadata": { "name": "quorate-backups" },
    "spec": { "accessModes": ["ReadWriteMany"], "resources": { "requests": { "storage": "1Gi" } } } }'`);
  await underLoad(client, async () => {
    expect((await follow(backups, 'Schedule backups')).match(/evicted/g)).toHaveLength(3);
    expect(await follow(backups, 'Fetch a scheduled backup')).toContain('verified');
  });
  await expectPodsToFollow(11);
});

test('scale up', async () => {
  await underLoad(client, () => follow(guide, 'Scale up'));
  await soon('five members vote', async () => (await voters()) === 5);
});

test('scaling down without a login changes nothing', async () => {
  const before = await claims();
  const pasted = `set +e\n${guide.blocks('sh', 'Scale down').join('')}`;
  await expect(cluster.anonymously(pasted)).rejects.toThrow('exited with 6');
  expect(await kubectl('-n quorate get statefulset quorate -o jsonpath={.spec.replicas}')).toBe('5');
  expect([await voters(), await claims()]).toEqual([5, before]);
});

test('scale down', async () => {
  await underLoad(client, () => follow(guide, 'Scale down'));
  expect(await voters()).toBe(3);
  expect(await claims()).toEqual(['data-quorate-0', 'data-quorate-1', 'data-quorate-2', 'quorate-backups']);
  await expectPodsToFollow(12);
});

test('save a backup of five members', async () => {
  await client.config.put('prod/state', 'saved');
  await underLoad(client, async () => {
    await follow(guide, 'Scale up');
    await follow(backups, 'Save a backup');
  });
  await client.config.put('prod/state', 'lost');
});

test('a restore is rejected while the members run', async () => {
  await expect(follow(backups, restore)).rejects.toThrow('not in diagnostic mode');
  const [upgrade = ''] = backups.blocks('sh', stop).join('').split(' &&');
  await cluster.type(upgrade);
  await expect(follow(backups, restore)).rejects.toThrow('quorate-0 still runs a member');
  expect(await text('prod/state')).toBe('lost');
});

test('a truncated backup replaces no data', async () => {
  await follow(backups, stop);
  writeFileSync(desk.file('cut.snapshot'), readFileSync(desk.file('backup.snapshot')).subarray(0, -1));
  await expect(cluster.type('deploy/kubernetes/restore.sh cut.snapshot')).rejects.toThrow(
    "no member's data was replaced",
  );
  expect(await kubectl('-n quorate exec quorate-0 -- ls /var/lib/quorate')).not.toContain('before');
  await kubectl('-n quorate exec quorate-0 -- quorate data check /var/lib/quorate/quorate-0');
  expect(await follow(backups, 'Fetch a scheduled backup')).toContain('verified');
});

test('restore: running clients resync, and new pods log in with the same audience', async () => {
  expect((await follow(backups, restore)).match(/moved the previous data/g)).toHaveLength(5);
  expect([await text('prod/state'), await voters()]).toEqual(['saved', 3]);
  await expectPodsToFollow(13);
  await kubectl('-n quorate rollout restart deployment quorate-sync');
  await kubectl('-n quorate rollout status deployment quorate-sync --timeout 90s');
  expect(await imported()).toContain(programs);
});

test('the restored cluster scales up again', async () => {
  await underLoad(client, () => follow(guide, 'Scale up'));
  await soon('five members vote', async () => (await voters()) === 5);
  await expectPodsToFollow(14);
});

test('uninstall, and install again on the same volumes', async () => {
  const [uninstall = ''] = guide.blocks('sh', 'Uninstall');
  await cluster.type(uninstall);
  expect(await imported()).toBe('');
  await soon('the exported pods have left', () => Object.keys(web.now ?? {}).length === 0);
  await soon('all pods are gone', async () => (await kubectl('-n quorate get pods -o name')) === '');
  const [check = ''] = commandsIn(await install('--set replicas=5'));
  expect((await inTerminal(check)).match(/leader|follower/g)).toHaveLength(5);
  expect(await text('prod/state')).toBe('saved');
});

test('restore into a new release after the namespace is deleted', async () => {
  await follow(guide, 'Uninstall');
  const [prepare = ''] = guide.blocks('sh', 'Prepare');
  const [command = ''] = guide.blocks('sh', 'Install with Helm').join('').split(' &&');
  await cluster.type(prepare.slice(prepare.indexOf('kubectl')));
  await cluster.type(`kubectl -n quorate create secret generic quorate-keys --from-file=secrets.keys
    ${command} --values values.yaml --set diagnosticMode=true`);
  expect(await follow(backups, restore)).not.toContain('moved the previous data');
  expect([await text('prod/state'), await text('prod/web/password')]).toEqual(['saved', 'hidden']);
});
