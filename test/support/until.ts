import { until } from '../../src/testing/until.js';

export { until };

/**
 * Like `until`, but an exception from the probe counts as "not yet", and a timeout names the last one. The default deadline
 * allows for a cluster that starts on a busy host.
 */
export async function untilSucceeds<Found>(
  what: string,
  probe: () => Found | undefined | false | Promise<Found | undefined | false>,
  deadlineMs = 300_000,
): Promise<Found> {
  let cause: unknown;
  const attempt = async () => {
    try {
      return await probe();
    } catch (error) {
      cause = error;
      return undefined;
    }
  };
  try {
    return await until(what, attempt, deadlineMs, 100);
  } catch (error) {
    throw cause instanceof Error ? new Error(`${(error as Error).message}: ${cause.message}`, { cause }) : error;
  }
}
