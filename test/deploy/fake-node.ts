/**
 * Fakes the scheduler, the kubelet and cluster DNS. It runs each pod in Podman with a new IP address, reports the
 * result of its readiness probe, and writes the names from the EndpointSlices to the pods' /etc/hosts.
 */
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import type { Hosts } from '../support/hosts.js';
import { api } from './control-plane.js';
import { namespace, type Pod, type ProbeName, runArguments } from './pod.js';
import { podman } from './podman.js';

interface Running {
  readonly pod: Pod;
  readonly address: string;
  ready?: boolean;
}

interface Slices {
  items: { endpoints: { addresses: string[]; hostname?: string; conditions: { ready: boolean } }[] | null }[];
}

const hostOf = (pod: string) => `${pod}.members.quorate.svc.cluster.local`;

export class FakeNode {
  readonly running = new Map<string, Running>();
  readonly hostsFile: string;
  private addresses = 0;
  private stopped = false;
  private loop: Promise<void> | undefined;

  constructor(
    private readonly machines: Hosts,
    private readonly directory: string,
  ) {
    this.hostsFile = path.join(directory, 'hosts');
  }

  async start(): Promise<void> {
    await api('POST', '/api/v1/nodes', { metadata: { name: 'node' } });
    writeFileSync(this.hostsFile, '');
    this.loop = this.run();
  }

  async stop(): Promise<void> {
    this.stopped = true;
    await this.loop?.catch(() => {});
    for (const name of this.running.keys()) await podman('rm', '--force', '--ignore', '--time=0', name);
  }

  async probe(name: string, probe: ProbeName): Promise<boolean> {
    const found = this.running.get(name);
    if (!found) return false;
    const [container] = found.pod.spec.containers;
    const { httpGet, timeoutSeconds } = container[probe];
    const port = container.ports.find((each) => each.name === httpGet.port)?.containerPort;
    const options = { signal: AbortSignal.timeout(timeoutSeconds * 1_000), headers: { connection: 'close' } };
    const response = await fetch(`http://${found.address}:${port}${httpGet.path}`, options).catch(() => undefined);
    return response?.ok ?? false;
  }

  private async run(): Promise<void> {
    for (; !this.stopped; await delay(500)) {
      const { items } = await api<{ items: Pod[] }>('GET', `${namespace}/pods`);
      await Promise.all(items.map((pod) => this.sync(pod)));
      await this.publishNames();
    }
  }

  private async sync(pod: Pod): Promise<void> {
    const { name, deletionTimestamp } = pod.metadata;
    const found = this.running.get(name);
    if (!found) return this.create(pod);
    if (deletionTimestamp) return this.delete(name, found);
    const ready = await this.probe(name, 'readinessProbe');
    if (ready === found.ready) return;
    found.ready = ready;
    const conditions = [{ type: 'Ready', status: ready ? 'True' : 'False', lastTransitionTime: new Date() }];
    await api('PATCH', `${namespace}/pods/${name}/status`, {
      status: { phase: 'Running', podIP: found.address, conditions },
    });
  }

  private async create(pod: Pod): Promise<void> {
    const { name } = pod.metadata;
    const address = `10.0.0.${++this.addresses}`;
    this.machines.add(address);
    this.running.set(name, { pod, address });
    await api('POST', `${namespace}/pods/${name}/binding`, { metadata: { name }, target: { name: 'node' } });
    await podman(
      ...[
        'run',
        '--detach',
        '--restart=on-failure',
        `--name=${name}`,
        `--network=ns:/run/netns/${this.machines.nameOf(address)}`,
      ],
      ...['--dns=none', '--no-hosts', `--volume=${this.hostsFile}:/etc/hosts:ro`],
      ...(await runArguments(pod, this.directory)),
    );
  }

  private async delete(name: string, { address }: Running): Promise<void> {
    await podman('stop', name);
    await podman('rm', name);
    this.machines.cut(address, 'all');
    this.running.delete(name);
    await api('DELETE', `${namespace}/pods/${name}`, { gracePeriodSeconds: 0 });
  }

  private async publishNames(): Promise<void> {
    const { items } = await api<Slices>('GET', '/apis/discovery.k8s.io/v1/namespaces/quorate/endpointslices');
    const lines = items
      .flatMap(({ endpoints }) => endpoints ?? [])
      .filter(({ conditions }) => conditions.ready)
      .map(({ addresses, hostname }) => `${addresses[0]} ${hostname ? hostOf(hostname) : 'quorate.quorate.svc'}\n`);
    // Overwrite in place with a single write, because the file is bind-mounted and must never be empty.
    writeFileSync(this.hostsFile, lines.join('').padEnd(4_096, '\n'), { flag: 'r+' });
  }
}
