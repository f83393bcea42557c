/**
 * The layout of a synced directory. As in a Kubernetes ConfigMap volume, all internal names start with "..", which
 * programs skip, and a change renames `..data` in the directory itself, which programs watch.
 *
 *   NAME -> ..data/NAME             one symlink for each top-level file or subdirectory
 *   ..data -> ..gen-ID              the visible generation
 *   ..gen-ID/                       the files
 *   ..quorate/..gen-ID.json         the documents that they were written from
 *   ..quorate/previous -> ..gen-ID  the generation to restore; exists only until a switch is committed
 *   ..quorate/lost-REVISION.json    documents that the cluster has lost in a restore
 *   ..quorate/staged/               files that are being checked or written
 */
import { rename, rm, symlink } from 'node:fs/promises';
import path from 'node:path';
import { syncDirectory } from '../../base/system/sync-directory.js';

export const stateName = '..quorate';
export const currentLink = '..data';
export const previousLink = `${stateName}/previous`;
/** The state directory of version 0.3.0. */
export const oldStateName = '.quorate';
export const generationName = /^\.\.gen-[0-9a-f]{12}$/;

const temporaryLink = `${currentLink}_tmp`;

export function isInternal(name: string): boolean {
  return [stateName, currentLink, temporaryLink, oldStateName].includes(name) || generationName.test(name);
}

export function linkTarget(name: string): string {
  return `${currentLink}/${name}`;
}

/** Atomically creates or replaces a symlink at a path below `root`. */
export async function setLink(root: string, link: string, target: string): Promise<void> {
  const temporary = path.join(root, temporaryLink);
  await rm(temporary, { force: true });
  await symlink(target, temporary);
  await rename(temporary, path.join(root, link));
  await syncDirectory(path.dirname(path.join(root, link)));
}
