/** Vitest's default reporter, without the lines for files that pass. A terminal still shows the live progress. */
import { DefaultReporter, type TestModule } from 'vitest/node';

export default class FailureReporter extends DefaultReporter {
  protected override printTestModule(module: TestModule): void {
    // In a terminal, a run of one file lists its tests.
    if (module.state() === 'failed' || this.renderSucceed) super.printTestModule(module);
  }
}
