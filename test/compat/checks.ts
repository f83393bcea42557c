/** Counts checks and prints the ones that fail. */
import { isDeepStrictEqual } from 'node:util';
import { short } from './difference.js';

const maxReasonLength = 400;

export interface Count {
  passed: number;
  failed: number;
}

/** The checks of one group. */
export class Checks {
  hasFailed = false;

  constructor(
    private readonly group: string,
    private readonly count: Count,
    /** If true, passed checks are printed too. */
    private readonly verbose: boolean,
  ) {}

  /** Runs a check, which fails if `work` throws. Returns the result of `work`, or undefined on failure. */
  async check<Result>(name: string, work: () => Result | Promise<Result>): Promise<Result | undefined> {
    try {
      const result = await work();
      this.pass(name);
      return result;
    } catch (error) {
      this.fail(name, error);
      return undefined;
    }
  }

  pass(name: string): void {
    this.count.passed++;
    if (this.verbose) console.log(`ok   ${this.group}: ${name}`);
  }

  fail(name: string, cause: unknown): void {
    this.count.failed++;
    this.hasFailed = true;
    const reason = messageOf(cause).replaceAll(/\s*\n\s*/g, ' ');
    console.log(`FAIL ${this.group}: ${name}: ${reason.slice(0, maxReasonLength)}`);
  }

  /** Prints information that does not count as a pass or a failure. */
  note(message: string): void {
    console.log(`note ${this.group}: ${message}`);
  }
}

export function expectEqual(actual: unknown, expected: unknown, what = 'value'): void {
  if (!isDeepStrictEqual(actual, expected)) throw new Error(`${what} is ${short(actual)}, not ${short(expected)}`);
}

export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
