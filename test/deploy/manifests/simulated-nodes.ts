/** Nodes whose pods run nothing. Like a member, a pod is ready if it is up and a majority of three is up. */
import { setTimeout as delay } from 'node:timers/promises';
import { api } from '../control-plane.js';
import { namespace } from '../pod.js';

export interface SimulatedPod {
  metadata: { name: string; uid: string; deletionTimestamp?: string };
  spec: { nodeName?: string; containers: [{ image: string }] };
  status: { conditions?: { type: string; status: string; message?: string }[] };
}

export const listPods = async () => (await api<{ items: SimulatedPod[] }>('GET', `${namespace}/pods`)).items;

export const conditionOf = ({ status }: SimulatedPod, type: string) =>
  status.conditions?.find((condition) => condition.type === type);

export class SimulatedNodes {
  /** Selects the pods whose member does not start. */
  isBroken: (pod: SimulatedPod) => boolean = () => false;
  /** The fewest members that were up at once since the test last reset this. */
  fewestUp = Number.POSITIVE_INFINITY;
  private stopped = false;
  private readonly loop = this.run();

  async add(name: string): Promise<void> {
    const resources = { cpu: '8', memory: '32Gi', pods: '100' };
    await api('POST', '/api/v1/nodes', {
      metadata: { name, labels: { 'kubernetes.io/hostname': name } },
      status: { capacity: resources, allocatable: resources },
    });
  }

  stop(): Promise<void> {
    this.stopped = true;
    return this.loop;
  }

  private async run(): Promise<void> {
    do {
      await delay(250);
      const pods = (await listPods()).filter(({ spec }) => spec.nodeName);
      const up = pods.filter((pod) => !pod.metadata.deletionTimestamp && !this.isBroken(pod));
      this.fewestUp = Math.min(this.fewestUp, up.length);
      // A request that loses a race with a controller is repeated in the next round.
      await Promise.allSettled(pods.map((pod) => sync(pod, up.length >= 2 && up.includes(pod))));
    } while (!this.stopped);
  }
}

async function sync(pod: SimulatedPod, ready: boolean): Promise<void> {
  const { name, uid, deletionTimestamp } = pod.metadata;
  const status = ready ? 'True' : 'False';
  if (deletionTimestamp) {
    await api('DELETE', `${namespace}/pods/${name}`, { gracePeriodSeconds: 0, preconditions: { uid } });
  } else if (conditionOf(pod, 'Ready')?.status !== status) {
    const conditions = [{ type: 'Ready', status, lastTransitionTime: new Date() }];
    await api('PATCH', `${namespace}/pods/${name}/status`, {
      metadata: { uid },
      status: { phase: 'Running', conditions },
    });
  }
}
