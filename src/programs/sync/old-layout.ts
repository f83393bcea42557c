/**
 * Compatibility with version 0.3.0, in whose directories NAME points to `.quorate/current/NAME`. Its manual told programs
 * to read through that link, but a loader that walks the directory finds every file again below it. So the link exists
 * only where a program may rely on it: in a directory that has `.quorate`, or for a command that names it.
 */

import { link, lstat, mkdir, readdir, readlink, rename, rm } from 'node:fs/promises';
import path from 'node:path';
import { makeDirectory } from '../../base/system/make-directory.js';
import { syncDirectory } from '../../base/system/sync-directory.js';
import { currentLink, linkTarget, oldStateName, previousLink, setLink, stateName } from './layout.js';

export const oldCurrentLink = `${oldStateName}/current`;
/** How long a replaced generation stays for a program that has just resolved the link. 0.3.0 kept it too. */
export const oldReadersMs = 1_000;

const oldGeneration = /^gen-[0-9a-f]{12}$/;

/** Every file stays readable throughout, and the next start completes an interrupted conversion. */
export async function convertOldLayout(root: string): Promise<void> {
  const old = (name = ''): string => path.join(root, oldStateName, name);
  const targetOf = (file: string): Promise<string> => readlink(file).catch(() => '');
  const names = await readdir(old());
  const current = await targetOf(old('current'));
  if (oldGeneration.test(current) && names.includes(current)) {
    // The old symlinks are still in use, so nothing depends on the copies from an earlier attempt.
    await setLink(root, currentLink, oldCurrentLink);
    for (const name of names.filter((each) => oldGeneration.test(each.replace(/\.json$/, '')))) {
      const copy = path.join(root, name.endsWith('.json') ? stateName : '', `..${name}`);
      await rm(copy, { recursive: true, force: true });
      await (name.endsWith('.json') ? link(old(name), copy) : linkTree(old(name), copy));
    }
    const previous = await targetOf(old('previous'));
    if (oldGeneration.test(previous)) await setLink(root, previousLink, `..${previous}`);
    await setLink(root, currentLink, `..${current}`);
    for (const name of await readdir(root))
      if ((await targetOf(path.join(root, name))) === `${oldCurrentLink}/${name}`)
        await setLink(root, name, linkTarget(name));
    await pointOldLink(root);
  }
  for (const name of names) {
    if (name.startsWith('kept-')) await rename(old(name), path.join(root, stateName, name));
    else if (/^(?:gen-.*|previous|next|staged|lock)$/.test(name)) await rm(old(name), { recursive: true, force: true });
  }
}

/** Creates the link if it is wanted and missing. Returns true if the directory has it. */
export async function keepOldLink(root: string, commands: readonly (string | undefined)[]): Promise<boolean> {
  const directory = path.join(root, oldStateName);
  if (commands.some((each) => each?.includes(oldCurrentLink))) await makeDirectory(directory, 0o755);
  if (!(await lstat(directory).catch(() => undefined))?.isDirectory()) return false;
  if (!(await readdir(directory)).includes('current')) await pointOldLink(root);
  return true;
}

function pointOldLink(root: string): Promise<void> {
  return setLink(root, oldCurrentLink, `../${currentLink}`);
}

async function linkTree(from: string, to: string): Promise<void> {
  await mkdir(to, { mode: 0o755 });
  for (const entry of await readdir(from, { withFileTypes: true }))
    await (entry.isDirectory() ? linkTree : link)(path.join(from, entry.name), path.join(to, entry.name));
  await syncDirectory(to);
}
