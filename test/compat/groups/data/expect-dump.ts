import { type Checks, expectEqual } from '../../checks.js';
import { differenceOf, isRecord } from '../../difference.js';
import { type Dump, dump } from '../../dump.js';
import type { Raw } from '../../raw.js';

/** Allows for the lease time that passes while the members start. */
const leaseSlackS = 600;

/** Compares all data of a member with a dump, part by part. */
export async function expectDump(
  checks: Checks,
  what: string,
  expected: Partial<Dump>,
  raw: Raw,
): Promise<Dump | undefined> {
  const actual = await checks.check(`${what}: can be read`, () => dump(raw));
  if (!actual) return undefined;
  const { leases = {}, ...parts } = expected;
  const found: Readonly<Record<string, unknown>> = { ...actual };
  for (const [part, before] of Object.entries(parts))
    await checks.check(`${what}: the same ${part}`, () => {
      const difference = differenceOf(found[part], before, part);
      if (difference !== undefined) throw new Error(difference);
      if (isRecord(before))
        expectEqual(Object.keys(found[part] ?? {}), Object.keys(before), `the list of names in ${part}`);
    });
  await checks.check(`${what}: the same leases`, () => {
    expectEqual(Object.keys(actual.leases).sort(), Object.keys(leases).sort(), 'ids');
    for (const [id, { left, ...lease }] of Object.entries(leases)) {
      const { left: leftNow = 0, ...now } = actual.leases[id] ?? {};
      expectEqual(now, lease, `lease ${id}`);
      expectEqual(
        Math.abs(leftNow - left) < leaseSlackS,
        true,
        `whether the ${left} s recorded for lease ${id} are close to the ${leftNow} s left`,
      );
    }
  });
  return actual;
}
