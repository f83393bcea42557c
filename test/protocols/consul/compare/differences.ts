/** Finds the differences between two responses, and which of them are intentional. */
import type { Canonical } from './canonical.js';
import { type Expected, expected } from './expected.js';
import { knownText } from './texts.js';

/** Returns one line per differing value, with its name and its value on each server. */
export function differences(first: Canonical, second: Canonical, exactTexts = false): string[] {
  const statuses = [first.get('status'), second.get('status')];
  // Responses with different statuses are not worth comparing further.
  if (statuses[0] !== statuses[1]) return [`status: ${statuses.join(' | ')}`];
  const names = new Set([...first.keys(), ...second.keys()]);
  const failed = Number(statuses[0]) >= 400;
  const differs = (name: string) => {
    const [a, b] = [first.get(name), second.get(name)];
    if (a === b) return false;
    // Clients read only the status and the body of an error.
    if (failed && name.startsWith('header x-consul-')) return false;
    // Error messages are compared only as far as clients match on them.
    return !(name === 'body' && failed && !exactTexts && knownText(a) === knownText(b));
  };
  return [...names]
    .filter(differs)
    .map((name) => `${name}: ${first.get(name) ?? 'missing'} | ${second.get(name) ?? 'missing'}`);
}

/**
 * Returns the entry of expected.ts that explains a difference, or undefined.
 * @param call the line of the script
 * @param bodies the bodies of both responses
 */
export function explanation(
  call: string,
  line: string,
  bodies: { consul: string; quorate: string },
): Expected | undefined {
  return expected.find(
    (entry) =>
      entry.call.test(call) &&
      entry.difference.test(line) &&
      (entry.consul?.test(bodies.consul) ?? true) &&
      (entry.quorate?.test(bodies.quorate) ?? true),
  );
}
