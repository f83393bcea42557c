import { answerAt, type Transcript } from '../recorded.js';
import type { Canonical } from './canonical.js';
import type { Step } from './steps.js';

/** The store whose answers count, during a session. */
export interface Judge {
  readonly name: string;
  readonly violations: readonly string[];
  run(step: Step): Promise<Canonical>;
  close(): void;
}

/** Answers as etcd did when the same steps were recorded. */
export function recordedJudge(transcript: Transcript<Canonical>): Judge {
  let at = 0;
  return {
    name: 'etcd (recorded)',
    violations: [],
    run: async ({ kind }) => answerAt(transcript, at++, kind),
    close() {},
  };
}
