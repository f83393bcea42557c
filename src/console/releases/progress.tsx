import type { Release } from '../../wire/http/releases.js';
import { duration } from '../text/times.js';
import { State } from '../ui/state.js';
import { isOpen, ReleaseState } from './release-state.js';
import { stepTiming, stepTitle } from './steps.js';

/** Shows how far a release has come. Its promotion is not a step: the API and the CLI do not count it. */
export function Progress({ of: release }: { of: Release }) {
  const isPromoted = release.state === 'FOR_ALL';
  return (
    <ol class="release-steps">
      {release.steps.map((step, at) => (
        <li key={at} class="card" aria-current={isOpen(release) && at + 1 === release.step ? 'step' : undefined}>
          <StepState of={release} position={at + 1} />
          <h3>{stepTitle(step)}</h3>
          <p class="quiet small">{stepTiming(step)}</p>
        </li>
      ))}
      <li class="card">
        <Bar share={Number(isPromoted)} />
        <p class="release-step-state">
          <span>Promotion</span>
          {isPromoted ? <State tone="ok">done</State> : !isOpen(release) && 'not promoted'}
        </p>
        <h3>New stable version</h3>
        <p class="quiet small">for all consumers</p>
      </li>
    </ol>
  );
}

function StepState({ of, position }: { of: Release; position: number }) {
  const { share, tone, text } = stepStatusOf(of, position);
  return (
    <>
      <Bar share={share} tone={tone} />
      <p class="release-step-state">
        <span>Step {position}</span> {text}
      </p>
    </>
  );
}

function stepStatusOf(release: Release, position: number) {
  const { state, step, steps, byGuard, byHand, suspended, awaitsApproval, judgement } = release;
  if (position > step) return { share: 0, text: !isOpen(release) && (state === 'FOR_ALL' ? 'skipped' : 'not started') };
  if (position < step || state === 'FOR_ALL') return { share: 1, text: <State tone="ok">done</State> };
  if (state !== 'RUNNING' || suspended)
    return { share: 1, tone: byGuard && !awaitsApproval ? 'warn' : 'rest', text: <ReleaseState of={release} /> };
  const [goodMs, forMs] = [judgement?.goodMs ?? 0, steps[step - 1]?.forMs ?? 0];
  const isTimed = !byHand && forMs > 0;
  const text = (
    <State tone="rest" icon="drain">
      {isTimed && goodMs >= 1_000 && goodMs < forMs ? `${duration(goodMs)} passed` : 'in progress'}
    </State>
  );
  return { share: isTimed ? Math.min(1, goodMs / forMs) : 1, tone: 'info', text };
}

function Bar({ share, tone }: { share: number; tone?: string | undefined }) {
  return <div class="release-bar" data-tone={tone} style={{ '--share': share }} />;
}
