/** Converts a directory that version 0.3.0 created, in which NAME points to `.quorate/current/NAME`. */
import { link, mkdir, readdir, readlink, rename, rm } from 'node:fs/promises';
import path from 'node:path';
import { syncDirectory } from '../../base/sync-directory.js';
import { currentLink, linkTarget, oldStateName, previousLink, setLink, stateName } from './layout.js';

const oldGeneration = /^gen-[0-9a-f]{12}$/;

/** Every file stays readable throughout, and the next start completes an interrupted conversion. */
export async function convertOldLayout(root: string): Promise<void> {
  const old = (name = ''): string => path.join(root, oldStateName, name);
  const targetOf = (file: string): Promise<string> => readlink(file).catch(() => '');
  const names = await readdir(old());
  const current = await targetOf(old('current'));
  if (oldGeneration.test(current) && names.includes(current)) {
    // The old symlinks are still in use, so nothing depends on the copies from an earlier attempt.
    await setLink(root, currentLink, `${oldStateName}/current`);
    for (const name of names.filter((each) => oldGeneration.test(each.replace(/\.json$/, '')))) {
      const copy = path.join(root, name.endsWith('.json') ? stateName : '', `..${name}`);
      await rm(copy, { recursive: true, force: true });
      await (name.endsWith('.json') ? link(old(name), copy) : linkTree(old(name), copy));
    }
    const previous = await targetOf(old('previous'));
    if (oldGeneration.test(previous)) await setLink(root, previousLink, `..${previous}`);
    await setLink(root, currentLink, `..${current}`);
    for (const name of await readdir(root))
      if ((await targetOf(path.join(root, name))) === `${oldStateName}/current/${name}`)
        await setLink(root, name, linkTarget(name));
    // Programs may read through this link.
    await setLink(root, `${oldStateName}/current`, `../${currentLink}`);
  }
  for (const name of names) {
    if (name.startsWith('kept-')) await rename(old(name), path.join(root, stateName, name));
    else if (/^(?:gen-.*|previous|next|staged|lock)$/.test(name)) await rm(old(name), { recursive: true, force: true });
  }
}

async function linkTree(from: string, to: string): Promise<void> {
  await mkdir(to, { mode: 0o755 });
  for (const entry of await readdir(from, { withFileTypes: true }))
    await (entry.isDirectory() ? linkTree : link)(path.join(from, entry.name), path.join(to, entry.name));
  await syncDirectory(to);
}
