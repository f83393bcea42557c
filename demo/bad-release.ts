/** A document that is valid and wrong goes out as a guarded release. */
import type { QuorateClient } from 'quorate';
import { inTime, say } from './story.js';

export const limitsDocument = 'demo/compute/limits.json';

/** @returns whether it reached one provider only, and was taken back */
export async function badRelease({ config, registry }: QuorateClient): Promise<boolean> {
  const list = registry.view('demo', 'compute');
  await list.ready();
  const failing = () => [...list.current.values()].filter(({ health }) => health === 'FAILING');
  const until = (what: string, holds: () => boolean) =>
    inTime(what, new Promise<void>((resolve) => (holds() ? resolve() : list.onChange(() => holds() && resolve()))));

  say(`somebody takes 0 for "no limit", and releases ${limitsDocument} as {"largest":0}`);
  const steps = [{ count: 1 }, { percent: 50 }].map((step) => ({ ...step, services: ['demo/compute'] }));
  const release = await config.release(limitsDocument, { largest: 0 }, { steps, author: 'demo' });
  say(
    `release ${release.id} goes to ${release.chosen} of ${release.of} providers; half would follow in 5 min, then all`,
  );
  say(`everybody else still reads ${(await config.get(limitsDocument))?.text()}`);

  await until('a provider to fail', () => failing().length > 0);
  const broken = failing()
    .map(({ id }) => id)
    .join(', ');
  say(`${broken} has it and turns every call away; those are tried on another provider`);
  say(`${broken} fails its health check, and gets no more calls`);

  const { state, why, movedAtMs, beganAtMs } = await inTime('the release to end', release.ended());
  say(`after ${Math.round((movedAtMs - beganAtMs) / 1_000)} s, and with nobody's help, the release is ${state}:`);
  say(`  ${why}`);
  await until('all providers to pass', () => failing().length === 0);
  say(`${broken} has the old document again, passes its check, and gets calls`);
  list.close();
  return release.chosen === 1 && state === 'TAKEN_BACK';
}
