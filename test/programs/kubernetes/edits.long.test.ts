/** Generated edits of Services and pods, which reach the sync late and out of order. */
import { seededRandom } from '../../../src/base/random.js';
import { chosenSeeds, noteSeed, seedRange } from '../../support/seeds.js';
import { until } from '../../support/until.js';
import { exported, pod, type Site, test, useCluster } from './fixture.js';
import { Model } from './model.js';

useCluster();

const seeds = chosenSeeds(seedRange(1, 8));
const rounds = 6;
const stepsPerRound = 24;
const marker = pod(250);

/** Changes a third Service of the same name in both watches. Its instance follows only after all earlier changes. */
async function catchUp(site: Site, round: number): Promise<void> {
  const ports = [{ name: `round${round}`, port: 1_000 + round }];
  site.service('marker', exported, { ports }, { 'quorate/name': 'web' });
  site.slice('marker-a', [marker], { ports });
  site.api.deliver();
  await until('the sync has caught up', async () =>
    (await site.instances()).some(({ port }) => port === 1_000 + round),
  );
}

for (const seed of seeds)
  test.concurrent(`seed ${seed}: the registry settles on Kubernetes' routes, and no ready pod ever leaves it`, async ({
    site,
    expect,
    onTestFailed,
    onTestFinished,
  }) => {
    noteSeed(seed, { onTestFailed });
    const random = seededRandom(seed);
    const model = new Model(site.api, random);
    onTestFailed(() => console.error(`seed ${seed}:\n${model.journal.slice(-60).join('\n')}`));
    const view = site.admin.registry.view(site.name, 'web', { subscriber: false });
    onTestFinished(() => view.close());
    await view.ready();
    const usable = () =>
      new Map(
        [...view.current.values()]
          .filter(({ id, status }) => status === 'UP' && !id.endsWith(marker.name))
          .map(({ id, address, port, version }) => [id.slice(site.name.length + 1), `${address}:${port} ${version}`]),
      );
    /** The pods that Kubernetes has routed to ever since the registry last settled. */
    let steady = new Set<string>();
    const departures: string[] = [];
    view.onChange(() => departures.push(...[...steady].filter((name) => !usable().has(name))));

    site.api.holdsChanges = true;
    let replica = site.start();
    for (let round = 0; round <= rounds; round++) {
      const before = model.routes;
      const edit = () => {
        model.edit();
        const { routes } = model;
        steady = new Set([...steady].filter((name) => routes.get(name)?.uid === before.get(name)?.uid));
      };
      const deliver = () => {
        const collection = model.pick(['prod/services', 'prod/endpointslices', 'prod/endpointslices', 'prod/pods']);
        model.journal.push(`deliver ${collection}`);
        site.api.deliver(collection, model.pick([1, 2, Infinity]));
      };
      for (let step = 0; round > 0 && step < stepsPerRound; step++) {
        model.pick([edit, () => model.control(), () => model.control(), deliver, deliver])();
        if (random() < 0.01) {
          model.journal.push('restart');
          await replica.stop();
          replica = site.start();
        }
        // The round trip lets the sync act on what it has seen so far.
        await site.instances();
      }
      model.converge();
      await catchUp(site, round);
      const routes = new Map([...model.routes].map(([name, { target }]) => [name, target]));
      await expect.poll(usable, { message: `round ${round}` }).toEqual(routes);
      expect([...new Set(departures)], `round ${round}`).toEqual([]);
      model.journal.push('settled');
      steady = new Set(routes.keys());
    }
  });
