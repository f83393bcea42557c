/** Installs the Helm chart on a real API server, controller manager and scheduler, and checks placement and rollouts. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { helm3Prefix } from '../../../tools/installed.mjs';
import { Hosts } from '../../support/hosts.js';
import { until } from '../../support/until.js';
import { api, ControlPlane } from '../control-plane.js';
import { Desk } from '../desk.js';
import { kubernetesPage, programs } from '../site.js';
import { conditionOf, listPods, SimulatedNodes } from './simulated-nodes.js';

const machines = Hosts.make([]);
const desk = new Desk();
const controlPlane = new ControlPlane();
let nodes: SimulatedNodes;

const soon = <T>(what: string, probe: () => Promise<T | undefined | false>) => until(what, probe, 120_000, 250);
const upgrade = (values: string) =>
  desk.type(`helm upgrade quorate deploy/helm/quorate --namespace quorate --reuse-values --set ${values}`);
const rollout = (timeout = 120) => desk.type(`deploy/kubernetes/rollout.sh quorate ${timeout}`);
const tags = async () => (await listPods()).map(({ spec }) => spec.containers[0].image.split(':')[1]);
const placement = async () => (await listPods()).map(({ spec }) => spec.nodeName);
const readyPods = (count: number) =>
  soon(`${count} pods are ready`, async () => {
    const set = '/apis/apps/v1/namespaces/quorate/statefulsets/quorate';
    const { status } = await api<{ status: { readyReplicas?: number } }>('GET', set);
    return (status.readyReplicas ?? 0) === count;
  });

beforeAll(async () => {
  machines.enter(programs);
  await controlPlane.start(desk);
  controlPlane.startScheduler(desk);
  nodes = new SimulatedNodes();
  await desk.type(`kubectl create namespace quorate
    kubectl label namespace quorate pod-security.kubernetes.io/enforce=restricted`);
});
afterAll(async () => {
  await nodes?.stop();
  await controlPlane.stop();
  await machines.remove();
  desk.remove();
});

test('with two nodes, the third member stays pending until it has its own node', async () => {
  for (const name of ['a', 'b']) await nodes.add(name);
  const [install = '', wait = ''] = kubernetesPage.blocks('sh', 'Install with Helm').join('').split(' &&\n');
  await desk.type(install);
  await soon('a pod is unschedulable', async () =>
    (await listPods()).some((pod) => conditionOf(pod, 'PodScheduled')?.message?.includes('anti-affinity')),
  );
  await readyPods(2);
  expect((await placement()).sort()).toEqual(['a', 'b', undefined]);
  await nodes.add('c');
  expect(await desk.type(wait)).not.toContain('evicted');
  expect((await placement()).sort()).toEqual(['a', 'b', 'c']);
});

test('a rollout replaces one pod at a time', async () => {
  nodes.fewestUp = 3;
  expect(await upgrade('image.tag=v2')).toContain('rollout.sh quorate');
  expect((await rollout()).match(/evicted/g)).toHaveLength(3);
  expect(await tags()).toEqual(['v2', 'v2', 'v2']);
  expect(nodes.fewestUp).toBe(2);
});

test('a rollout keeps the majority while pod 0 is down, and resumes when it is back', async () => {
  nodes.isBroken = ({ metadata }) => metadata.name === 'quorate-0';
  await readyPods(2);
  await upgrade('image.tag=v3');
  await expect(rollout(10)).rejects.toThrow('no progress for 10 s: not ready: quorate-0');
  expect(await tags()).toEqual(['v3', 'v2', 'v2']);
  nodes.isBroken = () => false;
  await rollout();
  expect(await tags()).toEqual(['v3', 'v3', 'v3']);
  expect(nodes.fewestUp).toBe(2);
});

test('a broken image stops after one pod, and a rollback repairs it', async () => {
  nodes.isBroken = ({ spec }) => spec.containers[0].image.endsWith(':broken');
  await upgrade('image.tag=broken');
  await expect(rollout(10)).rejects.toThrow('not ready: quorate-2');
  await desk.type('helm rollback quorate --namespace quorate');
  expect((await rollout()).match(/evicted .*/g)).toEqual(['evicted quorate-2']);
  expect(await tags()).toEqual(['v3', 'v3', 'v3']);
  expect(nodes.fewestUp).toBe(2);
});

test('all pods return after a full restart', async () => {
  await desk.type('kubectl -n quorate delete pods --all --wait=false');
  expect(await rollout()).toContain('all 3 pods are up to date and available');
});

test('members may share a node with onePerNode=false', async () => {
  await upgrade('onePerNode=false');
  // The anti-affinity of the old pods would keep a fourth pod off their nodes.
  await desk.type('kubectl -n quorate delete pods --all --wait=false');
  await upgrade('replicas=4');
  await rollout();
  expect(new Set(await placement()).size).toBe(3);
  expect(await placement()).toHaveLength(4);
});

test('rollout.sh rejects invalid arguments and a namespace without a cluster', async () => {
  for (const line of ['--help', 'quorate 5m', 'quorate 5 more'])
    await expect(desk.type(`deploy/kubernetes/rollout.sh ${line}`)).rejects.toThrow('usage:');
  await expect(desk.type('deploy/kubernetes/rollout.sh default')).rejects.toThrow('check the namespace');
});

test('restore.sh rejects invalid arguments', async () => {
  for (const line of ['', '--help', 'kubeconfig --drill', 'kubeconfig quorate more'])
    await expect(desk.type(`deploy/kubernetes/restore.sh ${line}`)).rejects.toThrow('usage:');
  await expect(desk.type('deploy/kubernetes/restore.sh missing.snapshot')).rejects.toThrow('cannot read');
});

/** The control for the rollouts above. If it fails on a newer Kubernetes, RollingUpdate may have become safe there. */
test('the RollingUpdate of 0.2.0 loses the majority while pod 0 is down, and the plain manifests replace it', async () => {
  await desk.type(`helm uninstall quorate --namespace quorate
    kubectl -n quorate delete pods --all
    kubectl kustomize deploy/kubernetes | sed '/^  updateStrategy:/,/type: OnDelete/d' | kubectl apply --filename -`);
  await rollout();
  nodes.isBroken = ({ metadata }) => metadata.name === 'quorate-0';
  await readyPods(2);
  nodes.fewestUp = 2;
  await desk.type('kubectl -n quorate rollout restart statefulset quorate');
  await soon('only one member is up', async () => nodes.fewestUp === 1);

  await desk.type('kubectl apply --warnings-as-errors -k deploy/kubernetes');
  const strategy = await desk.type('kubectl -n quorate get statefulset quorate -o jsonpath={.spec.updateStrategy}');
  expect(JSON.parse(strategy)).toEqual({ type: 'OnDelete' });
});

test.each([
  [3, false, ['dns-udp/UDP']],
  [3, true, ['dns-udp/UDP', 'dns-tcp/TCP']],
  [4, false, ['dns-udp/UDP', 'dns-tcp/TCP']],
])('Helm %i serves DNS over UDP and TCP after an upgrade from dns=%s', async (major, before, onClientService) => {
  const helm = major === 3 ? `${helm3Prefix}/bin/helm` : 'helm';
  const namespace = `dns-${major}-${before}`;
  const deploy = (values: string) =>
    desk.type(
      `${helm} upgrade --install quorate deploy/helm/quorate -n ${namespace} --create-namespace --set ${values}`,
    );
  const dnsPorts = async (service: string) => {
    const ports = '{range .spec.ports[?(@.port==7301)]}{.name}/{.protocol} {end}';
    return (await desk.type(`kubectl -n ${namespace} get service ${service} -o 'jsonpath=${ports}'`)).trim().split(' ');
  };
  await deploy(`dns=${before}`);
  for (const values of ['dns=true', 'dns=true,xds=true,nacos=true', 'dns=true']) {
    await deploy(values);
    expect(await dnsPorts('quorate')).toEqual(onClientService);
    expect(await dnsPorts('quorate-dns')).toEqual(['dns-udp/UDP', 'dns-tcp/TCP']);
  }
  await desk.type(`${helm} uninstall quorate -n ${namespace}`);
});
