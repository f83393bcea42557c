/**
 * Runs deploy/kubernetes with real members, a real API server and real controllers, using the commands of
 * docs/operations/kubernetes.md.
 */
import path from 'node:path';
import { afterAll, afterEach, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { RunningCommand } from '../support/command.js';
import { Hosts } from '../support/hosts.js';
import { missingTool } from '../support/tool.js';
import { until } from '../support/until.js';
import { api, ControlPlane } from './control-plane.js';
import { Desk } from './desk.js';
import { FakeNode } from './fake-node.js';
import { namespace } from './pod.js';
import { kubernetesPage, programs } from './site.js';
import { Stranger } from './stranger.js';

const tools = ['kube-apiserver', 'kube-controller-manager', 'kubectl'];
const isMissing = tools.some((name) => missingTool(name, name));
if (isMissing) console.warn(`skipped: the manifests need ${tools.join(', ')} on the PATH`);

/**
 * `kubectl exec` needs a kubelet, so Podman handles it, and logs in as root. An API server warning, such as a Pod Security violation, fails
 * the command.
 */
const kubectl = `kubectl() {
  [ "$3" = exec ] || { command kubectl --warnings-as-errors "$@"; return; }
  pod=$4; shift 5
  podman exec --interactive --env QUORATE_TOKEN= --env QUORATE_USER=root --env QUORATE_PASSWORD="$(cat certs/root.password)" "$pod" "$@"
}`;
const elsewhere = '10.0.0.150';

describe.skipIf(isMissing)('on Kubernetes', () => {
  const controlPlane = new ControlPlane();
  let machines: Hosts;
  let desk: Desk;
  let node: FakeNode;

  const type = (commands: string) => desk.type(`${kubectl}\n${commands}`);
  const quorate = (pod: string, line: string) => type(`kubectl -n quorate exec ${pod} -- quorate ${line}`);
  const follow = (heading: string) => type(kubernetesPage.blocks('sh', heading).join(''));
  /** The plain manifests have no Helm release, and `verify -- manifests procedures` covers the workstation's CLI. */
  const scale = (heading: string) =>
    type(
      (kubernetesPage.blocks('sh', heading).at(-1) ?? 'false')
        .replace(/^helm .* replicas=/m, 'kubectl -n quorate scale statefulset quorate --replicas ')
        .replace(/^quorate /gm, 'kubectl -n quorate exec quorate-0 -- quorate '),
    );
  const logOf = (pod: string) => type(`podman logs ${pod} 2>&1`).catch(String);
  const soon = <T>(what: string, probe: () => Promise<T | false>) => until(what, probe, 120_000, 1_000);
  const addressOf = (pod: string) => node.running.get(pod)?.address ?? '';

  /** Waits until the cluster has this many voters and no learners, and returns their IDs. */
  const voters = (count: number, pod = 'quorate-0') =>
    soon(`the cluster has ${count} voters`, async () => {
      const { members }: { members: { id: number; learner: boolean }[] } = JSON.parse(
        await quorate(pod, 'cluster members --json'),
      );
      return members.length === count && members.every(({ learner }) => !learner) && members.map(({ id }) => id);
    });

  const loseVolume = (pod: string) => type(`kubectl -n quorate delete pvc/data-${pod} pod/${pod} --wait=false`);

  beforeAll(async () => {
    machines = Hosts.make([elsewhere]);
    desk = new Desk();
    node = new FakeNode(machines, desk.directory);
    machines.enter(programs);
    await controlPlane.start(desk);
    await node.start();
  });
  afterEach(async ({ task }) => {
    if (task.result?.state === 'fail') for (const pod of node.running.keys()) console.error(await logOf(pod));
  });
  afterAll(async () => {
    await node.stop();
    await controlPlane.stop();
    await machines.remove();
    desk.remove();
  });

  test('three pods bootstrap a cluster, and serve no anonymous request', async () => {
    await follow('Prepare');
    const stranger = new Stranger(() => [...node.running.values()].map(({ address }) => address));
    onTestFinished(() => stranger.stop());
    await follow('Install with kubectl');
    await stranger.expectDenied();
    await voters(3);
  });

  test('a rollout under load fails no request and keeps the member IDs', async () => {
    const before = await voters(3);
    // A private mount namespace gives only this program the pods' /etc/hosts.
    const withNames = ['unshare', '--mount', 'sh', '-c', 'mount --bind "$0" /etc/hosts && exec "$@"', node.hostsFile];
    const line = [...withNames, process.execPath, '--import=tsx', path.join(import.meta.dirname, 'pod-program.ts')];
    const env = {
      ...process.env,
      QUORATE_CACERT: desk.file('certs/ca.crt'),
      QUORATE_USER: 'root',
      QUORATE_PASSWORD: desk.rootPassword,
    };
    const program = new RunningCommand(machines.start(elsewhere, line, { env }));
    await until('the client is sending requests', () => program.output !== '' || program.errors !== '');
    await follow('Roll out a change');
    program.signal('SIGTERM');
    expect(await program.ended()).toMatchObject({ code: 0, errors: '' });
    console.log(program.output);
    expect(await voters(3)).toEqual(before);
  });

  test('a partitioned pod is live but not ready, and blocks other evictions', async () => {
    const evict = () =>
      api('POST', `${namespace}/pods/quorate-1/eviction?dryRun=All`, {
        apiVersion: 'policy/v1',
        kind: 'Eviction',
        metadata: { name: 'quorate-1' },
      }).then(() => 'granted', String);
    for (const other of ['quorate-1', 'quorate-2']) machines.cut(addressOf('quorate-0'), addressOf(other));
    await soon('the pod is not ready', async () => !(await node.probe('quorate-0', 'readinessProbe')));
    await soon('the budget rejects the eviction', async () => (await evict()).includes('disruption budget'));
    expect([await node.probe('quorate-0', 'startupProbe'), await node.probe('quorate-0', 'livenessProbe')]).toEqual([
      true,
      true,
    ]);
    machines.heal();
    await soon('the budget allows the eviction', async () => (await evict()) === 'granted');
  });

  test('the cluster recovers after all pods are deleted at once', async () => {
    const before = await voters(3);
    await type('kubectl -n quorate delete pods --all --wait=false; deploy/kubernetes/rollout.sh');
    expect(await voters(3)).toEqual(before);
  });

  test('members use the master keys of the Secret', async () => {
    await type(`quorate secrets keygen k1
      kubectl -n quorate create secret generic quorate-keys --from-file=secrets.keys`);
    // Unlike the kubelet, the fake one updates volumes only when a pod starts.
    await follow('Roll out a change');
    await quorate('quorate-0', 'secrets use k1');
    await type('printf hidden | kubectl -n quorate exec quorate-0 -- quorate config put prod/password --secret -');
    expect(await quorate('quorate-2', 'config get prod/password')).toContain('hidden');
  });

  test('a bootstrap pod that lost its volume recovers from the others', async () => {
    await loseVolume('quorate-0');
    await soon('the member has recovered', async () =>
      (await logOf('quorate-0')).includes('has recovered and is voting again'),
    );
  });

  test('new pods join with a token', async () => {
    await quorate('quorate-0', 'token create join --grant members --ttl 1h --out join.token');
    await type(`podman cp quorate-0:/var/lib/quorate/join.token .
      kubectl -n quorate create secret generic quorate-join --from-file=token=join.token`);
    await scale('Scale up');
    await voters(5);
  });

  test('a joined pod that lost its volume logs the command that replaces it', async () => {
    await loseVolume('quorate-4');
    const advice = /quorate cluster replace \S+ \S+ --client \S+ --peer \S+7201/;
    const [command] = await soon(
      'the pod logs the command',
      async () => advice.exec(await logOf('quorate-4')) ?? false,
    );
    await type(`kubectl -n quorate exec quorate-0 -- ${command}`);
    await voters(5);
  });

  test('removed pods rejoin', async () => {
    await scale('Scale down');
    await voters(3);
    await scale('Scale up');
    await voters(5, 'quorate-4');
  });
});
