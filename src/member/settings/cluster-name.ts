import { existsSync, readFileSync } from 'node:fs';
import { parse } from 'yaml';
import { readPeopleText } from '../../base/people-text.js';

/** Of a settings file that may not be complete yet; undefined: there is none, or it names none. */
export function clusterNameIn(file: string): string | undefined {
  if (!existsSync(file)) return undefined;
  const settings: unknown = parse(readPeopleText(readFileSync(file)).text);
  const isNamed = typeof settings === 'object' && settings !== null && 'cluster' in settings;
  return isNamed && typeof settings.cluster === 'string' ? settings.cluster : undefined;
}
