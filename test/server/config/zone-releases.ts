/** Releases of the namespace prod that go to whole zones: first east, then west. */
import { expect } from 'vitest';
import type { Command } from '../../../src/core/machine/commands/all.js';
import { MAX_RANK } from '../../../src/core/model/releases/release.js';
import { publish } from '../../core/machine/builders.js';
import { begin, changes, move, step } from '../../core/machine/release-builders.js';
import type { FakeReplica } from '../../support/fake-replica.js';

type Texts = Parameters<typeof changes>[0];

export const [east, west] = [zoneStep('east'), zoneStep('west')];

function zoneStep(zone: string) {
  return step({ who: { ...step().who, zones: [zone] } });
}

/** Each returns its revision. */
export function zoneReleases(replica: () => FakeReplica) {
  const apply = (command: Command): number => {
    const { result, revision } = replica().apply(command);
    expect(result).toMatchObject({ kind: 'configPublish' });
    return revision;
  };
  return {
    put: (texts: Texts, replace = false) => apply({ ...publish(changes(texts)), replace }),
    release: (texts: Texts, replace = false) =>
      apply({ ...begin(texts, { steps: [east, west], limit: MAX_RANK }), replace }),
    go: (id: number, to: Parameters<typeof move>[1]) => apply({ ...move(id, to), limit: MAX_RANK }),
  };
}
