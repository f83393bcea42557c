/** Traffic through the protocols of Consul, Eureka and ZooKeeper. Each request goes to a random member. */
import { setTimeout as delay } from 'node:timers/promises';
import { until } from '../../../support/until.js';
import type { RegisterCall } from '../../protocol-history.js';
import type { World } from '../../world.js';
import { repeat, type TrafficOptions } from '../caller.js';
import { consulWorkload } from './consul.js';
import { Dialer } from './dialer.js';
import { eurekaWorkload } from './eureka.js';
import type { Register, Workload } from './workload.js';
import { zookeeperWorkload } from './zookeeper.js';

const callersOfRegister = 2;
const contenders = 3;
const pauseMs = 400;
const holdMs = 150;
const settleMs = 30_000;

export class ProtocolTraffic {
  private readonly workloads: readonly Workload[];
  private readonly running: Promise<void>[] = [];
  private written = 0;

  constructor(
    world: World,
    private readonly options: TrafficOptions,
  ) {
    const dialer = new Dialer(world.cluster, options.random);
    this.workloads = [consulWorkload(dialer, options.signal), eurekaWorkload(dialer), zookeeperWorkload(dialer)];
  }

  start(): void {
    const { options, running } = this;
    for (const workload of this.workloads) {
      for (const register of workload.registers)
        for (let n = 0; n < callersOfRegister; n++)
          running.push(
            repeat(options, pauseMs, () =>
              options.random() < 0.5 ? this.read(workload, register) : this.write(workload, register),
            ),
          );
      if (!workload.withLock) continue;
      for (let n = 0; n < contenders; n++)
        running.push(repeat(options, pauseMs, () => this.contend(workload, `${workload.protocol}.${n}`)));
    }
  }

  /** Waits for the last requests. */
  async finish(): Promise<void> {
    await Promise.all(this.running);
  }

  /** Reads every register once more. The validator reports those that cannot be read. */
  async settle(): Promise<void> {
    const reads = this.workloads.flatMap((workload) =>
      workload.registers.map((register) =>
        until(`${register.name} is read`, () => this.read(workload, register, { final: true }), settleMs),
      ),
    );
    await Promise.allSettled(reads);
  }

  private async read({ protocol }: Workload, register: Register, mark: Pick<RegisterCall, 'final'> = {}) {
    const begin = performance.now();
    const value = await register.read().catch(() => undefined);
    if (value === undefined) return false;
    this.record({ protocol, register: register.name, kind: 'read', value, begin, acknowledged: true, ...mark });
    return true;
  }

  private async write({ protocol }: Workload, register: Register): Promise<void> {
    const value = this.options.random() < 0.15 ? '' : `v${++this.written}`;
    const begin = performance.now();
    const acknowledged = await register.write(value).then(
      () => true,
      () => false,
    );
    this.record({ protocol, register: register.name, kind: 'write', value, begin, acknowledged });
  }

  private record(call: Omit<RegisterCall, 'end'>): void {
    this.options.recorder.add('registerCalls', { ...call, end: performance.now() });
  }

  private async contend(workload: Workload, holder: string): Promise<void> {
    const hold = { protocol: workload.protocol, holder, begin: 0, end: 0 };
    const work = async () => {
      hold.begin = performance.now();
      await delay(this.options.random() * holdMs);
      hold.end = performance.now();
    };
    if (await workload.withLock?.(work).catch(() => false)) this.options.recorder.add('lockHolds', hold);
  }
}
