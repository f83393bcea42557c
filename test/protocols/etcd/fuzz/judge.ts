import { answerAt, type Transcript } from '../recorded.js';
import type { Canonical } from './canonical.js';
import type { Step } from './steps.js';

/** The reference store of a session, whose responses are considered correct. */
export interface Judge {
  readonly name: string;
  readonly violations: readonly string[];
  run(step: Step): Promise<Canonical>;
  close(): void;
}

/** Returns a reference store that replays recorded etcd responses. */
export function recordedJudge(transcript: Transcript<Canonical>): Judge {
  let at = 0;
  return {
    name: 'etcd (recorded)',
    violations: [],
    run: async ({ kind }) => answerAt(transcript, at++, kind),
    close() {},
  };
}
