/** Partial failures, a lost sync and evacuations, through the CLI and with authentication enabled. */
import { describe } from 'vitest';
import { present } from '../../../src/base/assert.js';
import { awaitConsumers } from '../../../src/programs/region/region-client.js';
import { openConnection } from '../../../src/terminal/connect/connect.js';
import { never, type Side, Sync, test, useRegions } from './fixture.js';

useRegions();

/** Runs a region command with the least permissions that the manual lists. */
function region({ us, name }: Sync, line: string, verb = 'manage') {
  const grants = [`service ${verb} ${us.namespace}/pay*`, `service read quorate-sync/${name}`];
  return us.region.quorate(`region ${line}`, grants);
}

async function upIn({ registry, namespace }: Side, service = 'pay'): Promise<string[]> {
  const instances = await registry.listInstances(namespace, service);
  return instances.flatMap(({ id, status }) => (status === 'UP' ? id.replace(/^.*\./, '') : []));
}

describe.concurrent('a sync', () => {
  test('is no failover by itself', async ({ sync, expect }) => {
    await sync.start();
    const { output, code } = await sync.us.region.quorate(`changes --namespace quorate-sync`);
    expect(code).toBe(0);
    expect(output).not.toContain('failed over');
    const { endpoints, token } = await sync.us.region.account('viewer', ['service read *']);
    const headers = { authorization: `Bearer ${token}` };
    const listed = await fetch(`http://${endpoints[0]}/api/v1/services?namespace=quorate-sync`, { headers });
    const text = await listed.text();
    expect(text).toContain(sync.name);
    expect(text).not.toContain('failover');
  });

  test('covers the loss of nine of ten instances until five are back, across a restart', async ({ sync, expect }) => {
    const { us, eu } = sync;
    await Promise.all([eu.add('a'), us.add('u')]);
    const first = await sync.start({ patterns: sync.patterns('pay') });
    const { lease } = await us.add('v0', {}, 3_000);
    const share = (port: number) => us.registry.grant({ ...us.ref(`v${port}`), address: '127.0.0.2', port }, { lease });
    await Promise.all([1, 2, 3, 4, 5, 6, 7, 8].map(share));
    await expect.poll(() => upIn(us)).toEqual(['a', 'u']);
    await expect.poll(() => first.metric('services_in_failover')).toBe(1);
    expect((await region(sync, 'status')).output).toMatch(/pay +\w+ +failover +1 +1/);
    await first.stop();
    await sync.start();
    await Promise.all([...'wxy'].map((id) => us.add(id)));
    await sync.settle();
    expect(await us.listed()).toEqual(['a UP']);
    await us.add('z');
    await expect.poll(() => us.listed()).toEqual([]);
  });

  test('never lists a version with a split of 0%', async ({ sync, expect }) => {
    const { us, eu } = sync;
    const split = (percent: number) =>
      eu.registry.putService(eu.namespace, 'pay', { routing: { split: [{ version: 'v2', percent }] } });
    await Promise.all([split(0), eu.add('a', { version: 'v1' }), eu.add('b', { version: 'v2' })]);
    const history = await us.history();
    await sync.start();
    await expect.poll(() => history).toEqual(['a UP']);
    await split(10);
    await expect.poll(() => us.copies()).toMatchObject([{ weight: 180 }, { weight: 20 }]);
    await split(100);
    await expect.poll(() => us.listed()).toEqual(['b UP']);
  });

  test('skips excluded services, and warns of each pattern that matches nothing', async ({ sync, expect }) => {
    await Promise.all([sync.eu.add('a'), sync.eu.add('b', { service: 'pay-batch' })]);
    const patterns = sync.patterns('pay*', 'paymnet', 'payy*');
    const replica = await sync.start({ patterns, excluded: sync.patterns('pay-b*') });
    await Promise.all([replica.logs('paymnet'), replica.logs('payy*'), sync.settle()]);
    expect(await sync.us.listed('pay-batch')).toEqual([]);
    await expect
      .poll(async () => (await region(sync, 'status')).output.match(/[\w*]+(?= matches no service)/g))
      .toEqual(['paymnet', 'payy*']);
  });

  test('leaves SUSPECT copies, which status and doctor show, and cleanup removes', async ({ sync, expect }) => {
    const { us, eu, name } = sync;
    await eu.add('a');
    for (let run = 0; run < 2; run++) {
      const replica = await sync.start({ timing: { leaseTtlMs: 2_000 } });
      await expect.poll(() => us.copies()).toMatchObject([{ health: 'PASSING' }]);
      await replica.stop();
      await expect.poll(() => us.copies()).toMatchObject([{ health: 'SUSPECT' }]);
    }
    expect((await region(sync, 'status')).output).toMatch(/pay +\w+ +failover +0 +1 +1 +\d.*no replica is running/s);
    const status = JSON.parse((await region(sync, 'status --json')).output);
    expect(status).toMatchObject({ syncs: [], stopped: [{ name, services: [{ state: 'failover', suspect: 1 }] }] });
    const { output } = await us.region.quorate('doctor');
    expect(output).toContain(`uses 1 instance of region ${name}, SUSPECT and last confirmed`);
    await region(sync, `cleanup --name ${name} --services ${us.namespace}/pay*`, 'register');
    expect(await us.listed()).toEqual([]);
  });
});

describe.concurrent('an evacuation', () => {
  test('waits for callers, covers what registers later, and ends, all during a freeze', async ({ sync, expect }) => {
    const { us, eu, name } = sync;
    await Promise.all([us.add('u'), eu.add('a'), eu.add('b')]);
    expect(await us.region.quorate(`config freeze ${us.namespace} --until +1h --reason sale`)).toMatchObject({
      code: 0,
    });
    const first = await sync.start();
    expect((await region(sync, 'evacuate', 'register')).errors).toContain('service manage');
    const release = await us.slowCaller();
    const evacuated = region(sync, 'evacuate --reason flood');
    await expect.poll(() => upIn(us)).toEqual(['a', 'b']);
    expect(await Promise.race([evacuated, sync.settle()])).toBeUndefined();
    release();
    expect(await evacuated).toMatchObject({ code: 0, errors: '' });

    await first.stop();
    await us.add('v');
    expect((await us.region.quorate(`service status ${us.namespace}/pay/v UP`)).output).toContain('is evacuated');
    expect(await upIn(us)).toEqual(['a', 'b']);
    await Promise.all([us.add('w', { service: 'pay2' }), eu.add('c', { service: 'pay2' })]);
    await sync.start();
    await expect.poll(() => upIn(us, 'pay2')).toEqual(['c']);
    expect(await region(sync, 'evacuate')).toMatchObject({ code: 0 });
    expect((await region(sync, 'status')).output).toMatch(/pay +\w+ +evacuated +0 +2.*flood/s);
    expect(await region(sync, `return --services ${us.namespace}/pay`)).toMatchObject({ code: 4 });

    expect(await region(sync, 'return')).toMatchObject({ code: 0 });
    await expect.poll(() => upIn(us)).toEqual(['u', 'v']);
    const { output } = await us.region.quorate(`changes --namespace ${us.namespace}`);
    expect(output).toContain(`Evacuated ${us.namespace}/pay to region ${name}`);
    expect(output).toContain(`Ended the evacuation of ${us.namespace}/pay`);
    expect(output).not.toContain('no usable');
  });

  test('changes nothing unless the other region can serve every service', async ({ sync, expect }) => {
    const { us, eu } = sync;
    const refusal = (text: string) => ({ code: 4, errors: expect.stringContaining(text) });
    await Promise.all([us.add('u'), eu.add('a'), us.add('v', { service: 'pay2' })]);
    await us.registry.putService(us.namespace, 'pay', { minUsable: 2 });
    expect(await region(sync, 'evacuate')).toMatchObject(refusal('no region sync'));
    await sync.start();
    const history = await us.history();
    expect(await region(sync, `evacuate --services ${us.namespace}/*`)).toMatchObject(refusal('does not select'));
    expect(await region(sync, 'evacuate')).toMatchObject(refusal('1 of the 2'));
    expect(await region(sync, `evacuate --services ${us.namespace}/payy`)).toMatchObject(refusal('matches no'));
    await eu.add('b');
    expect(await region(sync, 'evacuate')).toMatchObject(refusal('pay2: it has no healthy instance'));
    expect([history, await upIn(us)]).toEqual([[], ['u']]);
    expect((await region(sync, 'status')).output).not.toContain('evacuate');
    expect(await region(sync, `evacuate --exclude ${us.namespace}/pay2`)).toMatchObject({ code: 0 });
    expect([await upIn(us), await upIn(us, 'pay2')]).toEqual([['a', 'b'], ['v']]);
    expect(await region(sync, 'evacuate')).toMatchObject(refusal('other options'));
  });

  test('gives way to the local instances if the other region fails, and does not flap with it', async ({
    sync,
    expect,
  }) => {
    const { us, eu } = sync;
    await Promise.all([us.add('u'), eu.add('a')]);
    await sync.start({ timing: { failbackMs: never } });
    expect(await region(sync, 'evacuate')).toMatchObject({ code: 0 });
    await sync.settle();
    await eu.set('a', 'DOWN');
    await expect.poll(() => us.listed()).toEqual([]);
    await eu.set('a', 'UP');
    await sync.settle();
    expect(await upIn(us)).toEqual(['u']);
  });

  test('gives way while its sync is dead, and resumes with it', async ({ sync, expect }) => {
    const { us, eu } = sync;
    await Promise.all([us.add('u'), eu.add('a'), us.add('l', { service: 'ledger' })]);
    const replica = await sync.start({ timing: { leaseTtlMs: 2_000 } });
    const { output } = await us.region.quorate(`region evacuate --name ${sync.name} --json`);
    expect(JSON.parse(output).notEvacuated.filter((path: string) => path.startsWith(`${us.namespace}/`))).toEqual([
      `${us.namespace}/ledger`,
    ]);
    await replica.stop();
    await expect.poll(() => upIn(us)).toEqual(['u']);
    await sync.start();
    await expect.poll(() => upIn(us)).toEqual(['a']);
    expect((await region(sync, 'evacuate')).output).toContain(
      'Services that you may not read may still be served here',
    );
  });

  test('does not restart the wait for caches when a withdrawn instance is gone', async ({ sync, expect }) => {
    const { us, name } = sync;
    await Promise.all([us.add('u'), us.registry.putService(us.namespace, 'pay', { minDrainMs: 600_000 })]);
    const instance = present((await us.registry.listInstances(us.namespace, 'pay'))[0], 'it is registered');
    await us.registry.deregister(instance);
    const connection = openConnection(await us.region.account(name, ['service manage *']));
    const withdrawn = { ...instance, statusChangedAtMs: Date.now() - 599_900 };
    const drained = awaitConsumers(connection, withdrawn, AbortSignal.timeout(60_000));
    expect(await drained.finally(() => connection.close())).not.toHaveProperty('remainingMs');
  });

  test.for([false, true])('succeeds in at most one of two regions (--always: %s)', async (always, { sync, expect }) => {
    const { us, eu } = sync;
    const back = new Sync(eu.region, us.region, us.namespace);
    try {
      await Promise.all([us.add('u'), eu.add('a')]);
      await Promise.all([sync.start({ always }), back.start({ always })]);
      for (let round = 0; round < 3; round++) {
        const results = await Promise.all([region(sync, 'evacuate'), region(back, 'evacuate')]);
        expect(['0,4', '4,0', '4,4']).toContain(results.map(({ code }) => code).join());
        await Promise.all([region(sync, 'return'), region(back, 'return')]);
      }
      expect(await region(sync, 'evacuate')).toMatchObject({ code: 0 });
      expect((await region(back, 'evacuate')).errors).toContain('evacuated there too');
      expect([await upIn(us), await upIn(eu)]).toEqual([['a'], ['a']]);
    } finally {
      await back.close();
    }
  });
});
