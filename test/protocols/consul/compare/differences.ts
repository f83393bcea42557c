/** Where two answers differ, and which of that is on purpose. */
import type { Canonical } from './canonical.js';
import { type Expected, expected } from './expected.js';
import { knownText } from './texts.js';

/** One line for each value: its name, and what it is on either server. */
export function differences(first: Canonical, second: Canonical, exactTexts = false): string[] {
  const statuses = [first.get('status'), second.get('status')];
  // The rest of two such responses has nothing in common.
  if (statuses[0] !== statuses[1]) return [`status: ${statuses.join(' | ')}`];
  const names = new Set([...first.keys(), ...second.keys()]);
  const failed = Number(statuses[0]) >= 400;
  const differs = (name: string) => {
    const [a, b] = [first.get(name), second.get(name)];
    if (a === b) return false;
    // Of a refusal clients read status and text.
    if (failed && name.startsWith('header x-consul-')) return false;
    // What an error says counts as far as clients read it.
    return !(name === 'body' && failed && !exactTexts && knownText(a) === knownText(b));
  };
  return [...names]
    .filter(differs)
    .map((name) => `${name}: ${first.get(name) ?? 'missing'} | ${second.get(name) ?? 'missing'}`);
}

/**
 * The entry of expected.ts that explains a difference, if there is one.
 * @param call as it stands in the script
 * @param bodies of the two responses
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
