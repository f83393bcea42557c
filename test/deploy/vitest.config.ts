import { defineConfig } from 'vitest/config';
import { BaseSequencer, type TestSpecification } from 'vitest/node';
import { ownNetwork } from './own-network.js';

/** Vitest starts the largest files first, but the one with slow links takes the longest. */
class SlowLinksFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const rank = ({ moduleId }: TestSpecification) => (moduleId.endsWith('slow-links.verify.ts') ? 0 : 1);
    return (await super.sort(files)).sort((a, b) => rank(a) - rank(b));
  }
}

/**
 * `npm run verify -- deploy`. It is not part of `npm test`, because it needs root and other
 * programs.
 */
export default defineConfig({
  test: {
    include: ['test/deploy/*.verify.ts'],
    pool: ownNetwork,
    // The files mostly wait for timers and slow links. More than two at once could starve members on two cores.
    maxWorkers: 2,
    sequence: { sequencer: SlowLinksFirst },
    // Each test continues with the cluster that the previous one left.
    bail: 1,
    reporters: 'verbose',
    testTimeout: 600_000,
    hookTimeout: 600_000,
  },
});
