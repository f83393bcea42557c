import { formatDuration } from '../../base/text/duration.js';
import type { ReleaseStep } from '../../wire/http/releases.js';
import { count, list } from '../text/words.js';
import { Step } from '../ui/layout.js';

/** Describes the consumers that a release step selects, such as "25% of consumers of prod/web where tier=beta". */
export function audienceOf(step: ReleaseStep): string {
  if (step.remainingServices) return 'one consumer of each remaining service';
  const [only = '', ...others] = step.expressions ?? [];
  const names = /^@name(?:=([^,]+)| in \((.+)\))$/.exec(only)?.slice(1).join('');
  const isNarrowed = [
    step.count,
    step.percent,
    step.by,
    step.services?.length,
    step.zones?.length,
    step.versions?.length,
  ];
  if (names && others.length === 0 && !isNarrowed.some(Boolean))
    return list(names.split(/\s*,\s*/), Number.POSITIVE_INFINITY);
  const among = (words: string, values: readonly string[] = [], joint = ' or ') =>
    values.length > 0 && `${words} ${values.join(joint)}`;
  const share = step.percent ? `${step.percent}% of consumers` : 'all consumers';
  return [
    step.count ? count(step.count, 'consumer') : share,
    among('of', step.services),
    among('in zone', step.zones),
    among('with version', step.versions),
    among('where', step.expressions, ' and '),
    step.by && `(grouped by ${step.by})`,
  ]
    .filter(Boolean)
    .join(' ');
}

export function stepTitle(step: ReleaseStep): string {
  return step.bake ? 'Bake on all consumers' : `Roll out to ${audienceOf(step)}`;
}

export function stepTiming({ forMs, approval }: ReleaseStep): string {
  return forMs ? `for ${formatDuration(forMs)}${approval ? ', then wait for approval' : ''}` : '';
}

/** Lists the steps of a release that has not started. */
export function Steps({ steps }: { steps: readonly ReleaseStep[] }) {
  return (
    <>
      <ol class="steps rollout">
        {steps.map((step, at) => (
          <Step key={at} title={stepTitle(step)}>
            <span class="quiet">{stepTiming(step)}</span>
          </Step>
        ))}
      </ol>
      <p class="field quiet">After the last step, the release is promoted to all consumers.</p>
    </>
  );
}

export function Conditions({ of = [] }: { of: readonly string[] | undefined }) {
  return (
    <>
      {of.map((condition, at) => (
        <p key={condition} class="breaks field">
          Metric condition {at + 1}: <code>{condition}</code>
        </p>
      ))}
    </>
  );
}
