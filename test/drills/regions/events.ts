/** The events that happen to a service or a region, and the outcome that each must have for the consumers. */
import assert from 'node:assert/strict';
import { present } from '../../../src/base/assert.js';
import { Serial } from '../../../src/base/async/serial.js';
import type { Caller } from '../discovery/caller.js';
import type { Host } from '../discovery/fleet.js';
import { badCommit } from './bad-commit.js';
import { commandsOf, swapped } from './guide.js';
import type { RegionName } from './network.js';
import {
  failsNothing,
  type Judge,
  type Region,
  refreshedAfter,
  type Scene,
  slackMs,
  unlessOnlyIn,
  unlessReached,
} from './scene.js';
import { Sync } from './sync.js';

export interface RegionEvent {
  /** The events of one stage run at the same time. Later stages would disturb the earlier ones, or take their CPU time. */
  readonly stage: number;
  /** The sync that runs all the time matches `pay*`. */
  readonly service: string;
  run(scene: Scene): Promise<Judge>;
}

const intervalMs = 5_000;
/** As in docs/reference/registry.md: fall × interval + timeout, and the default TTL plus 1 s. */
const detectionMs = { checks: 3 * intervalMs + 2_000, expiry: 11_000 };
const failoverMs = 5_000;
/** The lease of remote instances. A fault that stops its renewal shows only after this time. */
const remoteLeaseMs = 60_000;
/** A sync renews that lease for this long after its last contact with the source. */
const contactMs = 15_000;

const disruptions = new Serial();

export const events: Readonly<Record<string, RegionEvent>> = {
  checks: {
    stage: 1,
    service: 'pay-checks',
    run(scene) {
      return failOver(scene, intervalMs, {
        fail: (host) => scene.local.command(host, 'broken'),
        recover: (host) => scene.local.command(host, 'healthy'),
      });
    },
  },

  /** Three instances without checks, which self-preservation would keep for ten minutes. */
  expiry: {
    stage: 1,
    service: 'pay-expiry',
    run(scene) {
      return failOver(scene, 'no check', {
        fail: (host) => scene.local.kill(host),
        recover: () => scene.local.start('us-new', 2),
      });
    },
  },

  /** Three of four instances fail, which panic mode would keep using. */
  partial: {
    stage: 1,
    service: 'pay-partial',
    run(scene) {
      return failOver(scene, intervalMs, {
        hasSurvivor: true,
        fail: (host) => scene.local.command(host, 'broken'),
        recover: (host) => scene.local.command(host, 'healthy'),
      });
    },
  },

  evacuation: { stage: 2, service: 'pay-evacuated', run: evacuate },
  'lost sync': { stage: 2, service: 'orphaned', run: loseSync },
  'stranded evacuation': { stage: 2, service: 'stranded', run: strandEvacuation },

  'source drain': {
    stage: 2,
    service: 'pay-drain',
    async run(scene) {
      const [leaving] = await startInFailover(scene, 'eu-leaving', 'eu');
      await scene.remote.terminate(present(leaving, 'the host has started'));
      await scene.local.observe(refreshedAfter(Date.now()));
      return (caller) => {
        const requests = scene.requestsOf(caller);
        const { summary, violation } = failsNothing(requests, unlessOnlyIn('eu', requests));
        const tookMs = Math.max(...scene.remote.drainsFor(caller).map((drain) => drain.tookMs));
        return { summary: `${summary} ${Math.round(tookMs / 1_000)}s`, violation };
      };
    },
  },

  'killed replica': {
    stage: 3,
    service: 'pay-replica',
    run: (scene) => disrupt(scene, () => scene.world.us.sync.killActive()),
  },
  'local leader': { stage: 3, service: 'pay-local', run: (scene) => disrupt(scene, () => killLeader(scene.world.us)) },
  'source leader': {
    stage: 3,
    service: 'pay-source',
    run: (scene) => disrupt(scene, () => killLeader(scene.world.eu)),
  },

  'bad commit': { stage: 4, service: 'pay-commit', run: badCommit },
  'cut link': { stage: 4, service: 'pay-link', run: cutLink },
};

interface Outage {
  readonly hasSurvivor?: boolean;
  fail(host: Host): Promise<unknown>;
  recover(host: Host): Promise<unknown>;
}

/** Three local instances fail, and return. Requests may fail only until the failover is due. */
async function failOver(
  scene: Scene,
  check: number | 'no check',
  { hasSurvivor, fail, recover }: Outage,
): Promise<Judge> {
  const { local, remote } = scene;
  const detectedMs = check === 'no check' ? detectionMs.expiry : detectionMs.checks;
  const [host, copied, survivor] = await scene.warmUp(async () => {
    await scene.configure(check);
    const healthy = hasSurvivor ? await local.start('us-survivor', 1) : undefined;
    const hosts = [await local.start('us', 3), await remote.start('eu', 2), healthy] as const;
    await local.startTraffic();
    return hosts;
  });
  await local.observe(() => 0);
  const failedMs = Date.now();
  await fail(host);
  // A consumer that polls or caches for longer than the bound cannot meet it. The guide lists these.
  const dueOf = ({ cacheMs = 0 }: Caller) => failedMs + detectedMs + failoverMs + (cacheMs > failoverMs ? cacheMs : 0);
  await local.observe(dueOf);
  await scene.untilRemote(copied);
  await assertState(scene, scene.world.us.sync, 'failover');
  await recover(host);
  const recoveredMs = Date.now();
  await scene.untilRemote();
  const backOf = refreshedAfter(Date.now());
  await local.observe(backOf);
  return (caller) => {
    const requests = scene.requestsOf(caller);
    const isExcused = ({ startMs }: { startMs: number }) => startMs >= failedMs - slackMs && startMs <= dueOf(caller);
    const before = requests.filter(({ startMs }) => startMs < failedMs);
    const during = requests.filter(({ startMs }) => startMs > failedMs + detectedMs && startMs < recoveredMs);
    const after = requests.filter(({ startMs }) => startMs > backOf(caller));
    const { violation } = failsNothing(
      requests.filter((request) => !isExcused(request)),
      unlessReached(requests, copied),
      survivor && unlessReached(during, survivor),
      unlessOnlyIn('us', [...before, ...after]),
    );
    const failed = requests.filter(({ error }) => error);
    const seconds = Math.ceil(((failed.at(-1)?.startMs ?? failedMs) - failedMs) / 1_000);
    return { summary: `${failed.length}/${requests.length} ${seconds}s`, violation };
  };
}

/** Follows the guide there and back. */
async function evacuate(scene: Scene): Promise<Judge> {
  const { world, local, remote, service, callers } = scene;
  const [host, copied] = await scene.warmUp(async () => {
    await scene.configure(intervalMs);
    const hosts = [await local.start('us', 1), await remote.start('eu', 2)] as const;
    await local.startTraffic();
    return hosts;
  });
  // The other events' services and syncs stay as they are.
  const scope = `--name eu --services ${callers.map(({ namespace }) => `${namespace}/${service}`)}`;
  const command = (block: number) => `${commandsOf('Evacuate a region', block).trim()} ${scope}`;
  await world.operator.type(command(0));
  const leftMs = Date.now();
  // Any request that still stayed in this region would now fail.
  await local.kill(host);
  const added = await local.start('us-added', 1);
  const foundOf = refreshedAfter(Date.now());
  await assertState(scene, world.us.sync, 'evacuated');
  assert.equal((await world.operator.run(swapped(command(0)))).code, 4, 'the other region must refuse to evacuate');
  await local.observe(foundOf);
  const returnMs = Date.now();
  await world.operator.type(command(1));
  await scene.untilRemote();
  // Any request that still went to the other region would now fail.
  await remote.kill(copied);
  const endMs = Date.now();
  await local.observe(() => endMs);
  return (caller) => {
    const requests = scene.requestsOf(caller);
    const away = requests.filter(({ startMs }) => startMs > leftMs && startMs < returnMs);
    return failsNothing(
      requests,
      unlessOnlyIn('eu', away),
      unlessReached(away, copied),
      unlessReached(requests, added),
    );
  };
}

/** Both replicas of the event's own sync die during a failover. The copies must last until local instances recover. */
async function loseSync(scene: Scene): Promise<Judge> {
  const { world, local, remote, service, callers } = scene;
  const { network, operator, us } = world;
  const patterns = callers.map(({ namespace }) => `${namespace}/${service}`);
  const sync = await scene.warmUp(async () => {
    await scene.configure(intervalMs);
    const copied = await remote.start('eu', 2);
    const own = await Sync.start({ network, operator, site: us.site, name: 'eu-2', patterns });
    await scene.untilRemote(copied);
    await local.startTraffic();
    return own;
  });
  await sync.killAll();
  await scene.untilRemoteAre('SUSPECT');
  const heldOf = refreshedAfter(Date.now());
  await assertState(scene, sync, 'failover');
  assert.match((await operator.run('quorate doctor --context us')).output, /region eu-2, SUSPECT/);
  await local.observe(heldOf);
  const added = await local.start('us', 1);
  await scene.untilRemote();
  await local.observe(refreshedAfter(Date.now()));
  return (caller) => failsNothing(scene.requestsOf(caller), unlessReached(scene.requestsOf(caller), added));
}

/**
 * The only sync of an evacuated region dies, and the other region is then deployed to new ports. The local instances must
 * take over once the copies expire, and give the traffic back when the sync returns.
 */
async function strandEvacuation(scene: Scene): Promise<Judge> {
  const { world, local, remote, service, callers } = scene;
  const { network, operator, us } = world;
  const patterns = callers.map(({ namespace }) => `${namespace}/${service}`);
  const [host, old, sync] = await scene.warmUp(async () => {
    await scene.configure(intervalMs);
    const hosts = [await local.start('us', 3), await remote.start('eu', 2)] as const;
    const own = await Sync.start({ network, operator, site: us.site, name: 'eu-3', patterns });
    await local.startTraffic();
    return [...hosts, own] as const;
  });
  await operator.type(`${commandsOf('Evacuate a region', 0).trim()} --name eu-3`);
  await sync.killAll();
  const killedMs = Date.now();
  await remote.kill(old);
  const deployed = await remote.start('eu-new', 2);
  const takenOverOf = refreshedAfter(killedMs + remoteLeaseMs);
  await local.observe(takenOverOf);
  for (const view of ['status', 'doctor']) {
    const { output } = await operator.run(`quorate ${view} --context us`);
    assert.match(output, /is evacuated to region eu-3.*quorate region return/s);
    assert.match(output, /local instances get traffic despite an evacuation/);
  }
  const restartMs = Date.now();
  await sync.startAll();
  await scene.untilRemote(deployed);
  const resumedOf = refreshedAfter(Date.now());
  await local.observe(resumedOf);
  const returnMs = Date.now();
  await operator.type(`${commandsOf('Evacuate a region', 1).trim()} --name eu-3`);
  return (caller) => {
    // Until the copies expire, nothing in this region can know that their instances are gone.
    const judged = scene.requestsOf(caller).filter(({ startMs }) => startMs > takenOverOf(caller));
    const stranded = judged.filter(({ startMs }) => startMs < restartMs);
    const resumed = judged.filter(({ startMs }) => startMs > resumedOf(caller) && startMs < returnMs);
    return failsNothing(
      judged,
      unlessReached(stranded, host),
      unlessReached(resumed, deployed),
      unlessOnlyIn('eu', resumed),
    );
  };
}

/** The local instances fail their checks but keep responding, so that a request to one is seen. */
async function startInFailover(scene: Scene, ...remoteHosts: string[]): Promise<Host[]> {
  const { local, remote } = scene;
  const [host, ...copied] = await scene.warmUp(async () => {
    await scene.configure(intervalMs);
    return Promise.all([local.start('us', 3), ...remoteHosts.map((name) => remote.start(name, 2))]);
  });
  await local.command(host, 'fail checks');
  await scene.untilRemote(...copied);
  await scene.warmUp(() => local.startTraffic());
  return copied;
}

/** No request may fail, and afterward every consumer must find a new remote instance. */
async function disrupt(scene: Scene, happen: () => Promise<void>): Promise<Judge> {
  const copied = await startInFailover(scene, 'eu');
  const startMs = await disruptions.run(async () => {
    const nowMs = Date.now();
    await happen();
    return nowMs;
  });
  const added = await scene.remote.start('eu-added', 1);
  await scene.untilRemote(...copied, added);
  const foundOf = refreshedAfter(Date.now());
  await scene.local.observe((caller) => Math.max(foundOf(caller), startMs + remoteLeaseMs + slackMs));
  return (caller) => {
    const requests = scene.requestsOf(caller);
    return failsNothing(requests, unlessOnlyIn('eu', requests), unlessReached(requests, added));
  };
}

/** The first member is made the leader, because the Consul and ZooKeeper consumers know only the last. */
async function killLeader({ site }: Region): Promise<void> {
  const { cluster, admin } = site;
  const { name } = present(cluster.members[0], 'a cluster has members');
  await admin.cluster.transferLeadership(name);
  await cluster.kill(name);
  // A write commits only under a new leader.
  await admin.config.put('prod/elected', name);
  await cluster.boot();
}

/**
 * Both regions register an instance and publish a document, and their consumers must find the instance. Meanwhile, the
 * remote instances of a service in failover must become SUSPECT, and be confirmed with the link.
 */
async function cutLink(scene: Scene): Promise<Judge> {
  const { world, service, callers } = scene;
  const fleets = { us: scene.local, eu: scene.ownFleetInEu() };
  const inBoth = <T>(action: (region: RegionName) => Promise<T>) => Promise.all([action('eu'), action('us')]);
  const key = `${service}.json`;
  const publish = (limit: number) =>
    inBoth((region) => world.operator.type(`quorate config put prod/${key} '{"limit": ${limit}}' --context ${region}`));
  const stranded = scene.another('pay-stranded', callers.slice(0, 1));
  await Promise.all([scene.configure(intervalMs), publish(1)]);
  const [copied, old] = await Promise.all([
    stranded.remote.start('eu', 1),
    inBoth((region) => fleets[region].start(region, 1, { config: { namespace: 'prod', key, consumer: region } })),
  ]);
  await stranded.untilRemote(copied);
  await scene.untilFailedBack();
  await scene.warmUp(() => inBoth((region) => fleets[region].startTraffic()));

  world.network.cut();
  const cutMs = Date.now();
  let added: [Host, Host];
  try {
    added = await inBoth((region) => fleets[region].start(`${region}-added`, 1));
    const foundOf = refreshedAfter(Date.now());
    await publish(2);
    await world.us.site.until('both have the document', () =>
      old.every(({ loaded }) => loaded.at(-1)?.loaded.limit === 2),
    );
    await Promise.all([untilExpired(stranded, cutMs), inBoth((region) => fleets[region].observe(foundOf))]);
    for (const { sync } of [world.eu, world.us])
      assert(((await sync.status()).lastContactAtMs ?? 0) <= cutMs + slackMs, 'a sync claims contact across the cut');
  } finally {
    world.network.heal();
  }
  const healedMs = Date.now();
  await stranded.untilRemoteAre('PASSING');
  await inBoth((region) => fleets[region].observe(() => healedMs));
  return (caller) => {
    const [eu, us] = [fleets.eu.requestsOf(scene.twinOf(caller)), fleets.us.requestsOf(caller)];
    const whileCut = [...eu, ...us].filter(({ startMs }) => startMs < healedMs);
    return failsNothing(
      [...eu, ...us],
      unlessOnlyIn('eu', eu),
      unlessOnlyIn('us', us),
      ...added.map((host) => unlessReached(whileCut, host)),
    );
  };
}

async function untilExpired(scene: Scene, cutMs: number): Promise<void> {
  await scene.untilRemoteAre('SUSPECT');
  const tookMs = Date.now() - cutMs;
  assert(tookMs <= contactMs + remoteLeaseMs + slackMs, `the remote instances expired only after ${tookMs} ms`);
}

/** Checks the status command's claim about the service in every namespace. */
async function assertState({ callers, service }: Scene, sync: Sync, state: string): Promise<void> {
  const { services } = await sync.status();
  for (const { namespace } of callers)
    assert.equal(services.find((each) => each.service === `${namespace}/${service}`)?.state, state);
}
