import { expect, it } from 'vitest';
import { overrideLimit } from '../../support/override-limit.js';
import { application, startMember } from './member.js';

const afterRestore = 312_000_000_000;
const period = 262_139;

async function start() {
  const member = await startMember();
  overrideLimit('apolloPollMs', 1);
  /** Publishes a value at exactly this revision. */
  const putAt = async (revision: number, value: string) => {
    Object.assign(Reflect.get(member.replica.machine, 'keys'), { revision: revision - 1 });
    await member.config.put(application, `a=${value}`);
    expect(member.replica.machine.revision).toBe(revision);
  };
  return { ...member, putAt };
}

it.each([{}, { label: 'gray' }])(
  'fits 32 bits at any revision, and changes with each version (%j)',
  async (options) => {
    const { client, putAt, config } = await start();
    const shop = client(options);
    const revisions = [100, 2 ** 21 - 1, 2 ** 21, 2 ** 22, 2 ** 31, afterRestore];
    for (const step of [2 ** 21, period, 5 * period, 2 ** 31, 2 ** 42]) revisions.push((revisions.at(-1) ?? 0) + step);
    for (const revision of revisions) {
      await putAt(revision, String(revision));
      expect(await shop.sync()).toEqual({ a: String(revision) });
      // A client with a label is notified once more, when the member has learned it.
      if ('label' in options) await shop.poll();
      expect(await shop.poll()).toBe(304);
      expect(shop.ids.get('application')).toSatisfy((id: number) => id > 0 && id < 2 ** 31);
      expect(await config.consumers(application)).toMatchObject({ total: 1, current: 1 });
    }
  },
);

it('notifies an open poll even if the change leads back to its ID', async () => {
  const { client, putAt, config, held, replica } = await start();
  const shop = client();
  await putAt(afterRestore, '1');
  const release = await config.release(application, 'a=2', { steps: [{ percent: 100 }], manual: true });
  await shop.sync();
  const id = shop.ids.get('application');
  overrideLimit('apolloPollMs', 60_000);
  const { response } = await held(() => shop.poll());
  Object.assign(Reflect.get(replica.machine, 'keys'), { revision: replica.machine.revision + period - 1 });
  await config.releases.abort(release);
  expect([await response, shop.ids.get('application')]).toEqual([['application'], id]);
});

it('selects a canary by label after a restore, and lists it as current only once it has the release', async () => {
  const { client, putAt, config } = await start();
  await putAt(afterRestore, '1');
  const clients = [client({ ip: '127.0.0.2', label: 'gray' }), client({ ip: '127.0.0.3' })];
  const sync = () => Promise.all(clients.map((each) => each.sync()));
  for (let round = 0; round < 3; round++) await sync();
  const steps = [{ count: 1, expressions: ['label=gray'] }];
  const release = await config.release(application, 'a=2', { steps, manual: true });
  const canary = async () => (await config.consumers(application)).consumers.find(({ name }) => name.endsWith('.2'));
  expect(await sync()).toEqual([{ a: '2' }, { a: '1' }]);
  expect(await canary()).toMatchObject({ current: false });
  expect(await sync()).toEqual([304, 304]);
  expect(await canary()).toMatchObject({ current: true, release: release.id });
  await config.releases.abort(release);
  expect(await sync()).toEqual([{ a: '1' }, { a: '1' }]);
});
