/** A data directory is named after its member, so renaming all members in the settings leaves their data behind. */
import { readdir, stat } from 'node:fs/promises';
import path from 'node:path';
import { namesText } from '../base/conditions/text.js';
import { ExitCode, FatalError } from '../base/errors.js';
import { renameAdvice } from '../base/text/history-advice.js';
import type { Label } from './repair/label.js';
import type { Settings } from './settings/settings.js';

/** A member's name, but not that of a directory which the manual's procedures have moved aside. */
const candidateName = /^(?!old-\d+$)[\w-]+$/;

/**
 * Looks for the data of members that the settings do not list, if no listed member has any on this host. Returns a
 * warning if there is some that may belong to another cluster, or to members that joined.
 * @throws FatalError if the members were renamed
 */
export async function checkUnlistedData(settings: Settings): Promise<string | undefined> {
  const { members, file } = settings;
  const [parent] = members.map(({ dataDirectory }) => path.dirname(dataDirectory));
  if (parent === undefined) return undefined;
  for (const { dataDirectory } of members) if ((await databaseBytes(dataDirectory)) !== undefined) return undefined;
  const [unlisted, renamed]: [string[], string[]] = [[], []];
  for (const name of await readdir(parent).catch(() => [])) {
    const directory = path.join(parent, name);
    const isListed = members.some((each) => each.name === name);
    if (isListed || !candidateName.test(name) || (await databaseBytes(directory)) === undefined) continue;
    const { readLabel } = await import('./repair/label.js');
    const label = await readLabel(directory).catch(() => undefined);
    // A directory that does not have its member's name was moved aside on purpose.
    if (label && (!label.isUsed || label.identity?.memberName !== name)) continue;
    unlisted.push(name);
    if (label && wasRenamed(label, settings)) renamed.push(name);
  }
  if (renamed.length > 0)
    throw new FatalError(
      `${parent} holds this cluster's data as ${namesText(renamed)}, but ${file} lists other names at the same addresses, which would start an empty cluster. Nothing was started. ${renameAdvice(renamed)}To start an empty cluster, move the old directories away, or put "old-" before their names`,
      ExitCode.SETTINGS,
    );
  if (unlisted.length === 0) return undefined;
  return `starting an empty cluster, unless one of the members whose data is in ${parent} is running. ${renameAdvice(unlisted)}`.trim();
}

/** True if the settings name this member's cluster and one of its addresses, but none of the members that it knows. */
function wasRenamed({ identity, applied }: Label, { clusterId, members }: Settings): boolean {
  const records = applied?.membership.records ?? [];
  const own = records.find(({ id }) => id === identity?.memberId);
  if (identity?.clusterId !== clusterId || records.some(({ name }) => members.some((each) => each.name === name)))
    return false;
  return members.some((each) => each.clientAddress === own?.clientAddress || each.peerAddress === own?.peerAddress);
}

/** Returns undefined if the directory holds no database. */
export async function databaseBytes(directory: string): Promise<number | undefined> {
  const names = await readdir(directory).catch(() => []);
  const files = names.filter((name) => /\.(?:ldb|log)$/.test(name)).map((name) => path.join(directory, name));
  const stats = await Promise.all(files.map((each) => stat(each).catch(() => undefined)));
  const sizes = stats.flatMap((each) => each?.size ?? []);
  return sizes.length === 0 ? undefined : sizes.reduce((sum, size) => sum + size);
}
