import type { Release } from '../../wire/http/releases.js';
import { State } from '../ui/state.js';

export function ReleaseState({ of: { state, step, byGuard } }: { of: Pick<Release, 'state' | 'step' | 'byGuard'> }) {
  if (state === 'FOR_ALL') return <State tone="ok">for all</State>;
  if (state === 'RUNNING')
    return (
      <State tone="rest" icon="drain">
        at step {step}
      </State>
    );
  if (state === 'WAITING') return <State tone={byGuard ? 'warn' : 'rest'}>waits for a person</State>;
  return <State tone={byGuard ? 'warn' : 'rest'}>taken back</State>;
}

export function isOpen({ state }: Release): boolean {
  return state === 'RUNNING' || state === 'WAITING';
}

/** Follows "Release 12". */
export function progressOf({ state, step, steps, byGuard, movedBy }: Release): string {
  const mover = byGuard ? 'the guard' : movedBy;
  return {
    RUNNING: `is at step ${step} of ${steps.length}`,
    WAITING: `waits for a person at step ${step} of ${steps.length}`,
    FOR_ALL: 'is for all',
    TAKEN_BACK: `was taken back${mover && ` by ${mover}`}`,
  }[state];
}
