/**
 * Apollo matches app IDs without regard to case, as MySQL does. Document keys, access keys and grants are case-sensitive,
 * so a request first takes the spelling under which its app is stored, and uses that for all three.
 */
import { type Key, revision } from '../../base/ids.js';
import { prefixRange } from '../../base/ranges.js';
import type { StateMachine } from '../../core/machine/state-machine.js';
import { accessKeyNamespace } from '../../core/model/apollo-names.js';
import { configKey, configPrefix, historyPrefix } from '../../core/model/config-keys.js';

export function isAppId(text: string): boolean {
  return /^[\w.-]+$/.test(text);
}

/** Returns the given spelling if such an app exists, or if no other does. */
export function storedAppId(machine: StateMachine, namespace: string, given: string): string {
  if (!isAppId(given)) return given;
  const hasPrefix = (prefix: Key) =>
    machine.keysAt({ ...prefixRange(prefix), revision: revision(0), limit: 1 }).keys.length > 0;
  const hasDocuments = (prefix: string) => hasPrefix(configPrefix(namespace, prefix));
  const hasHistory = (prefix: string) => hasPrefix(historyPrefix(namespace, prefix));
  const hasKeyPrefix = (prefix: string) => hasPrefix(configKey(accessKeyNamespace, `${namespace}/${prefix}`));
  const hasKeys = (app: string) => machine.config(accessKeyNamespace, `${namespace}/${app}`) !== undefined;
  if (hasDocuments(`${given}/`) || hasKeys(given)) return given;
  // The history comes last, so that a misspelled document no longer hides the app once it is deleted.
  return (
    spellings(given, hasKeyPrefix).find(hasKeys) ??
    spellings(given, hasDocuments).find((app) => hasDocuments(`${app}/`)) ??
    [given, ...spellings(given, hasHistory)].find((app) => hasHistory(`${app}/`)) ??
    given
  );
}

/** Bounds the work per request if many apps differ only in case. */
const maxSpellings = 16;

/** Extends the prefixes that exist by one letter at a time, so the cost does not depend on the number of apps. */
function spellings(name: string, exists: (prefix: string) => boolean): string[] {
  let found = [''];
  for (const character of name) {
    const cases = [...new Set([character.toLowerCase(), character.toUpperCase()])];
    found = found
      .flatMap((prefix) => cases.map((each) => prefix + each))
      .filter(exists)
      .slice(0, maxSpellings);
    if (found.length === 0) break;
  }
  return found;
}
