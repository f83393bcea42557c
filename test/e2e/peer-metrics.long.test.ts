import { afterEach, expect, test } from 'vitest';
import { TestCluster } from '../support/cluster.js';
import { until } from '../support/until.js';

let cluster: TestCluster;
afterEach(() => cluster.stop());

const scrape = async (name: string) => (await fetch(`http://${cluster.member(name).client}/metrics`)).text();
const idOf = async (name: string) => /server_id="(\w+)"/.exec(await scrape(name))?.[1];

async function sampleOf(name: string, sample: string): Promise<number> {
  const line = (await scrape(name)).split('\n').find((each) => each.startsWith(`etcd_network_peer_${sample} `));
  return Number(line?.split(' ')[1]);
}

test('members report peer traffic by member ID, and send failures to a dead peer keep rising', async () => {
  cluster = await TestCluster.start();
  const leader = await cluster.leader();
  const [follower = ''] = cluster.others(leader);
  const [from, to] = [`{From="${await idOf(leader)}"}`, `{To="${await idOf(follower)}"}`];
  await cluster.pinned(leader).config.put('shop/large', 'x'.repeat(200_000));
  await until('the follower has it', async () => (await sampleOf(follower, `received_bytes_total${from}`)) > 200_000);
  expect(await sampleOf(leader, `sent_bytes_total${to}`)).toBeGreaterThan(200_000);
  expect(await sampleOf(leader, `round_trip_time_seconds_count${to}`)).toBeGreaterThan(0);

  // etcd's standard alert for down members uses the rate of this metric.
  const before = await sampleOf(leader, `sent_failures_total${to}`);
  await cluster.kill(follower);
  await until('failures go on', async () => (await sampleOf(leader, `sent_failures_total${to}`)) > before + 20);
});
