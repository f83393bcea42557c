/** Measures how reports from many consumers affect the latency of other puts. */
import { setTimeout as delay } from 'node:timers/promises';
import { configService } from '../../src/wire/proto/gen/quorate.js';
import { call } from '../driver/ask.js';
import { Connection } from '../driver/connection.js';
import { Samples } from '../loads/samples.js';
import { Audience, namespace, value } from './audience.js';

const putEveryMs = 4;
/** How long clients wait after a change before they report. */
const gatherMs = 250;
/** Equal to the interval of progress messages, so that every period includes one round of them. */
const periodMs = 2_000;

/** Alternates periods with and without reports, each after a publication. */
export async function measureReports(addresses: readonly string[], consumers: number, rounds: number): Promise<string> {
  const audience = await Audience.open(addresses, 'crowd', consumers, true);
  const connection = await Connection.open(addresses[0] ?? '');
  const [calm, busy] = [new Samples(), new Samples()];
  try {
    await audience.report();
    for (let round = 0; round < rounds; round++) {
      for (const samples of [calm, busy]) {
        await audience.publish();
        await delay(gatherMs);
        await Promise.all([putForPeriod(connection, samples), samples === busy && audience.report()]);
      }
    }
  } finally {
    audience.close();
    connection.close();
  }
  const [without = [], within = []] = [calm, busy].map((samples) => samples.percentiles([0.5, 0.99]));
  const figures = ['median', 'p99'].map(
    (name, at) => `${name} ${within[at]?.toFixed(2)} ms (${without[at]?.toFixed(2)} without)`,
  );
  return `a put while ${consumers} consumers report: ${figures.join(', ')}`;
}

async function putForPeriod(connection: Connection, samples: Samples): Promise<void> {
  const puts: Promise<void>[] = [];
  for (const end = performance.now() + periodMs; performance.now() < end; await delay(putEveryMs)) {
    const start = performance.now();
    const put = call(connection, configService.put, { namespace, key: 'beside', value });
    puts.push(put.then(() => samples.add(performance.now() - start)));
  }
  await Promise.all(puts);
}
