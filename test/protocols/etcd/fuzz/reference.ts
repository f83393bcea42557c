import { responseAt, type Transcript } from '../recorded.js';
import type { Canonical } from './canonical.js';
import type { Step } from './steps.js';

/** The reference store of a session, whose responses are considered correct. */
export interface ReferenceStore {
  readonly name: string;
  readonly violations: readonly string[];
  run(step: Step): Promise<Canonical>;
  close(): void;
}

/** Returns a reference store that replays recorded etcd responses. */
export function recordedReference(transcript: Transcript<Canonical>): ReferenceStore {
  let at = 0;
  return {
    name: 'etcd (recorded)',
    violations: [],
    run: async ({ kind }) => responseAt(transcript, at++, kind),
    close() {},
  };
}
