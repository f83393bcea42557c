/**
 * Without the times of an earlier run, Vitest starts the largest files first. The simulators' files are short but run the
 * longest, so one of them would end the run alone, with the other cores idle.
 */
import { BaseSequencer, type TestSpecification } from 'vitest/node';

const isSimulation = ({ moduleId }: TestSpecification) => /\/test\/sim\/.+\.long\.test\.ts$/.test(moduleId);

export class SimulationsFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const sorted = await super.sort(files);
    return [...sorted.filter(isSimulation), ...sorted.filter((file) => !isSimulation(file))];
  }
}
