/** Warnings about a release policy that protects less than its author may expect. */
import { closestMatch } from '../base/documents/key-pattern.js';
import type { ReleasePolicy } from '../client/index.js';

/**
 * @param names the policies of the namespace, each as `namespace/pattern`
 * @param requireReleaseName the flag or field that sets `requireRelease`
 */
export function* policyWarnings(
  name: string,
  { steps: [first] = [], requireRelease, requireSignal, requireTraffic }: Partial<ReleasePolicy>,
  names: readonly string[],
  requireReleaseName: string,
): Generator<string> {
  const others = names.filter((each) => each !== name).map((pattern) => ({ pattern }));
  const wider = closestMatch(others, name);
  if (wider) yield `this policy replaces all rules of ${wider.pattern} for its documents`;
  if (!/\*$|\.\w+$/.test(name))
    yield `this policy applies only to the document with exactly this name; use '${name}/*' for the documents under it`;
  if ((requireSignal || requireTraffic) && !requireRelease)
    yield `direct writes are still allowed; ${requireReleaseName} rejects them`;
  if (
    first?.percent === 100 &&
    !first.count &&
    ![first.services, first.zones, first.versions, first.expressions].some((each) => each?.length)
  )
    yield 'the first step reaches all consumers';
}
