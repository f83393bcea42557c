import { formatDuration } from '../../base/text/duration.js';
import type { ReleasePolicy } from '../../wire/http/releases.js';
import { audienceOf, Conditions } from '../releases/steps.js';
import { Fact } from '../ui/layout.js';
import { usePolicies } from './use-rules.js';

export function PolicyFacts({ namespace }: { namespace: string }) {
  const policies = usePolicies(namespace).data ?? [];
  return (
    <>
      {policies.map((policy) => (
        <Fact key={policy.pattern} name="Release policy">
          <code>
            {namespace}/{policy.pattern}
          </code>
          : {describe(policy)}
          <Conditions of={policy.conditions} />
        </Fact>
      ))}
    </>
  );
}

function describe({
  steps,
  bakeMs,
  tolerate = [],
  requireRelease,
  requireSignal,
  requireTraffic,
  protectInUse,
}: ReleasePolicy): string {
  const defaults = steps.map((step) => `${audienceOf(step)} for ${formatDuration(step.forMs ?? 0)}`);
  return [
    requireRelease ? 'Changes need a canary release.' : 'Direct changes are allowed.',
    requireSignal && `Releases need ${requireTraffic ? 'requests or metrics from each service' : 'a health signal'}.`,
    protectInUse && 'Documents in use cannot be deleted.',
    steps.length > 0 && `The default steps are ${defaults.join(', then ')}.`,
    bakeMs > 0 && `Releases bake for at least ${formatDuration(bakeMs)}.`,
    tolerate.length > 0 && `Releases tolerate ${tolerate.join(' and ')}.`,
  ]
    .filter(Boolean)
    .join(' ');
}
