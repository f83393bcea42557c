/** Each test breaks a cluster, and so has its own. */
import { describe, type TestContext, test } from 'vitest';
import { statusOfSyncs } from '../../../src/programs/region/status.js';
import { freePort } from '../../support/ports.js';
import { Region, Sync } from './fixture.js';

async function regions({ onTestFinished }: TestContext, members = 1) {
  const [us, eu] = await Promise.all([1, 2].map(() => Region.start({ members, hasUsers: false })));
  if (!us || !eu) throw new Error('both regions have started');
  const sync = new Sync(us, eu);
  onTestFinished(async () => {
    await sync.close();
    await Promise.all([us.stop(), eu.stop()]);
  });
  return sync;
}

describe.concurrent('outages', () => {
  test('a link that is dead but looks open ends the renewals, and raises an alarm', async (context) => {
    const { expect } = context;
    const sync = await regions(context);
    const { us, eu } = sync;
    await Promise.all([us.add('u', { status: 'DOWN' }), eu.add('a')]);

    const unreachable = await sync.launch({
      source: { endpoints: [`127.0.0.1:${await freePort()}`] },
      timing: { requestMs: 300 },
    });
    await unreachable.logs('the source does not respond');
    expect(await (await unreachable.get('/readyz')).text()).toContain('the source has been unreachable');
    await unreachable.stop();

    const replica = await sync.start({ timing: { leaseTtlMs: 2_000, requestMs: 1_000 } });
    await expect.poll(() => us.listed()).toEqual(['a UP']);
    await eu.region.cluster.signal('n1', 'SIGSTOP');
    const stoppedAt = Date.now();
    await expect.poll(() => us.copies()).toMatchObject([{ health: 'SUSPECT' }]);
    await expect.poll(() => replica.metric('unreachable_seconds{target="source"}')).toBeGreaterThan(0);
    expect(await replica.metric('errors_total')).toBeGreaterThan(0);
    expect(await replica.metric('last_contact_timestamp_seconds')).toBeLessThan(stoppedAt / 1_000 + 1);
    expect((await replica.get('/readyz')).status).toBe(503);
    expect((await replica.get('/livez')).status).toBe(200);
    await expect
      .poll(() => statusOfSyncs(us.region.admin, { evacuations: [], services: [] }))
      .toMatchObject([
        { active: null, replicas: [{ state: 'down', problem: expect.stringContaining('unreachable') }] },
      ]);
    const cleanup = await us.region.quorate(`region cleanup --name ${sync.name} --services ${us.namespace}/pay`);
    expect(cleanup).toMatchObject({ code: 0 });
    expect(await us.registry.listInstances(us.namespace, 'pay')).toMatchObject([{ id: 'u' }]);

    await eu.region.cluster.signal('n1', 'SIGCONT');
    await expect.poll(() => us.listed()).toEqual(['a UP']);
  });

  test('a rebuilt source is unknown, not empty, until its instances have had time to register', async (context) => {
    const { expect } = context;
    const sync = await regions(context);
    const { us, eu } = sync;
    const { cluster } = eu.region;
    await Promise.all([eu.add('a'), eu.add('b')]);
    const first = await sync.start({ timing: { rebuildMs: 600_000 } });
    await expect.poll(() => us.listed()).toEqual(['a UP', 'b UP']);
    const history = await us.history();
    await cluster.kill('n1');
    await cluster.removeData('n1');
    cluster.boot('n1');
    await eu.add('c');
    await expect.poll(() => us.listed()).toEqual(['a UP', 'b UP', 'c UP']);

    // A replica that never saw the old source knows this from the copies.
    await first.stop();
    const second = await sync.start({ timing: { rebuildMs: 600_000 } });
    await eu.add('a');
    await second.logs('this replica is active');
    await eu.add('d');
    await expect.poll(() => us.listed()).toEqual(['a UP', 'b UP', 'c UP', 'd UP']);
    expect(history.filter((entry) => !entry.endsWith('UP'))).toEqual([]);
    await second.stop();
    await sync.start({ timing: { rebuildMs: 200 } });
    await eu.add('e');
    await expect.poll(() => us.listed()).toEqual(['a UP', 'c UP', 'd UP', 'e UP']);
  });

  test("killing either cluster's leader interrupts no remote instance", async (context) => {
    const { expect } = context;
    const sync = await regions(context, 3);
    const { us, eu } = sync;
    await eu.add('a');
    await sync.start();
    await sync.start();
    await expect.poll(() => us.listed()).toEqual(['a UP']);
    const [before] = await us.copies();
    for (const [id, { cluster }] of [
      ['b', us.region],
      ['c', eu.region],
    ] as const) {
      await cluster.kill(await cluster.leader());
      await eu.add(id);
      await expect.poll(() => us.listed()).toContain(`${id} UP`);
    }
    expect((await us.copies())[0]).toEqual(before);
  });
});
