/** Starts a canary release of a document that passes validation but breaks the providers. */
import type { QuorateClient } from 'quorate';
import { say, withTimeout } from './story.js';

export const limitsDocument = 'demo/compute/limits.json';

/** Returns true if the release reached only one provider and was rolled back. */
export async function badRelease({ config, registry }: QuorateClient): Promise<boolean> {
  const list = registry.view('demo', 'compute');
  await list.ready();
  const failing = () => [...list.current.values()].filter(({ health }) => health === 'FAILING');
  const until = (what: string, holds: () => boolean) =>
    withTimeout(
      what,
      new Promise<void>((resolve) => (holds() ? resolve() : list.onChange(() => holds() && resolve()))),
    );

  say(`an operator mistakes 0 for "no limit" and releases ${limitsDocument} as {"largest":0}`);
  const steps = [{ count: 1 }, { percent: 50 }].map((step) => ({ ...step, services: ['demo/compute'] }));
  const release = await config.release(limitsDocument, { largest: 0 }, { steps, author: 'demo' });
  say(
    `canary release ${release.id} goes to ${release.chosen} of ${release.of} providers; half would follow in 5 min, then all`,
  );
  say(`all other readers still get the stable version, ${(await config.get(limitsDocument))?.text()}`);

  await until('a provider to fail', () => failing().length > 0);
  const broken = failing()
    .map(({ id }) => id)
    .join(', ');
  say(`${broken} has the new version and rejects every request; the consumer retries on other providers`);
  say(`${broken} fails its health check and gets no more traffic`);

  const { state, why, movedAtMs, beganAtMs } = await withTimeout('the release to end', release.ended());
  say(
    `after ${Math.round((movedAtMs - beganAtMs) / 1_000)} s, canary analysis ends the release automatically (${state}):`,
  );
  say(`  ${why}`);
  await until('all providers to pass their health checks', () => failing().length === 0);
  say(`${broken} is back on the stable version, passes its health check and gets traffic again`);
  list.close();
  return release.chosen === 1 && state === 'TAKEN_BACK';
}
