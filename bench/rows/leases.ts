/** The throughput of lease creation and renewal. */
import { setTimeout as delay } from 'node:timers/promises';
import { leaseService } from '../../src/wire/proto/gen/etcd.js';
import { prefixed } from '../driver/frames.js';
import { runClosedLoop } from '../loads/closed-loop.js';
import { checkTtl, KeepAlives, ttlSeconds } from '../loads/keep-alives.js';
import type { Record } from '../loads/record.js';
import type { Request } from '../loads/requests.js';
import { CpuMeter } from './cpu-meter.js';
import type { Measured, Row, Setting } from './row.js';

const { leaseGrant } = leaseService;
const callers = 64;

const grant: Request = {
  path: leaseGrant.path,
  message: prefixed(leaseGrant.request.encode({ TTL: ttlSeconds, ID: 0 })),
  writes: false,
  check(bytes, start, end) {
    checkTtl(bytes, start, end);
    return 0;
  },
};

async function measureGrants(setting: Setting): Promise<Measured> {
  const { cluster, ms, warmUpMs } = setting;
  const cpu = new CpuMeter(setting);
  const record = await runClosedLoop({
    ...{ addresses: cluster.addresses, callers, requests: [grant], warmUpMs, ms },
    onBegin: () => cpu.begin(),
    onEnd: () => cpu.end(),
  });
  return measured(record, cpu);
}

/** Each caller renews one lease in a closed loop on its own stream. */
async function measureKeepAlives(setting: Setting): Promise<Measured> {
  const { cluster, ms, warmUpMs } = setting;
  const keepAlives = await KeepAlives.open(cluster.addresses, callers);
  const cpu = new CpuMeter(setting);
  try {
    const record = keepAlives.begin();
    await delay(warmUpMs);
    await cpu.begin();
    record.begin();
    await delay(ms);
    record.end();
    await cpu.end();
    return measured(record, cpu);
  } finally {
    keepAlives.close();
  }
}

function measured(record: Record, cpu: CpuMeter): Measured {
  const [p50 = Number.NaN, p99 = Number.NaN] = record.latencies.percentiles([0.5, 0.99]);
  return { value: record.perSecond, details: { p50, p99, ...cpu.shares }, failures: record.failureMessages() };
}

export const leases: readonly Row[] = [
  {
    name: 'lease-grant',
    about: `leases created, ${callers} callers, spread over all members`,
    unit: '/s',
    better: 'higher',
    measure: measureGrants,
  },
  {
    name: 'lease-keep-alive',
    about: `leases kept alive, ${callers} streams, spread over all members`,
    unit: '/s',
    better: 'higher',
    measure: measureKeepAlives,
  },
];
