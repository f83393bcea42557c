import path from 'node:path';
import { BaseSequencer, type TestSpecification } from 'vitest/node';

/**
 * Returns a `sequence.sequencer` that starts the files NAME.verify.ts in this order, and the others after them. With
 * several workers, the order decides which files run side by side.
 */
export function startingWith(...names: string[]): typeof BaseSequencer {
  const rank = ({ moduleId }: TestSpecification) => {
    const at = names.indexOf(path.basename(moduleId, '.verify.ts'));
    return at < 0 ? names.length : at;
  };
  return class extends BaseSequencer {
    override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
      return files.toSorted((a, b) => rank(a) - rank(b));
    }
  };
}
