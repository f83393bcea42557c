import { existsSync } from 'node:fs';
import { readSettingsFile } from './settings.js';

/**
 * Reads the cluster name from a possibly incomplete settings file. Returns undefined if the file or name is missing.
 */
export function clusterNameIn(file: string): string | undefined {
  if (!existsSync(file)) return undefined;
  const settings = readSettingsFile(file);
  const isNamed = typeof settings === 'object' && settings !== null && 'cluster' in settings;
  return isNamed && typeof settings.cluster === 'string' ? settings.cluster : undefined;
}
