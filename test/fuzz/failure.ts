/** The product misbehaved, as opposed to a mistake in the fuzzer. */
export class Failure extends Error {}

/** Shortens text, collapsing the long repeats that mutations produce. */
export function abridged(text: string, maxLength = 1_500): string {
  const short = text.replace(/(.{1,2}?)\1{40,}/gs, (run, unit: string) => `${unit}…(${run.length} characters)`);
  return short.length > maxLength ? `${short.slice(0, maxLength)}…` : short;
}
