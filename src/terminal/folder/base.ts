/** The state at the last pull or push. Like a merge base, it shows which side has changed a document since then. */

import { existsSync, readFileSync } from 'node:fs';
import path from 'node:path';
import * as z from 'zod';
import { makeDirectorySync } from '../../base/system/make-directory.js';
import { replaceFile } from '../../base/system/replace-file.js';
import { decodeTextFile } from '../../base/system/text-file.js';
import { CommandError, CommandExit } from '../exit-codes.js';

export interface Base {
  /** The cluster that the directory was synced with. Its ID or name is empty if unknown. */
  readonly cluster: { readonly id: string; readonly name: string };
  readonly prefix: string;
  /** True if the files of layered documents hold their own values instead of their merged values. */
  readonly overrides?: boolean | undefined;
  /** The ID of the cluster's era at the last sync, if it was known. */
  timeline?: string | undefined;
  /** A revision that the cluster had reached at the last sync. */
  revision: number;
  /** SHA-256 of each value, keyed by document name. */
  readonly documents: Map<string, string>;
}

const fileName = '.quorate.json';
const schema = z.object({
  cluster: z.object({ id: z.string(), name: z.string() }),
  prefix: z.string().regex(/^$|^[^/].*\/$/),
  overrides: z.boolean().optional(),
  timeline: z.string().optional(),
  revision: z.number(),
  documents: z.record(z.string(), z.string()).transform((all) => new Map(Object.entries(all))),
});

export function readBase(directory: string): Base | undefined {
  const file = path.join(directory, fileName);
  if (!existsSync(file)) return undefined;
  const { text } = decodeTextFile(readFileSync(file));
  try {
    return schema.parse(JSON.parse(text));
  } catch {
    throw new CommandError(
      `${file} is corrupt: delete it and pull again; files that differ are kept`,
      CommandExit.USAGE,
    );
  }
}

/** Writes sorted entries, one per line, to keep diffs small if the directory is in Git. */
export async function writeBase(directory: string, base: Base): Promise<void> {
  const documents = Object.fromEntries([...base.documents].sort(([a], [b]) => (a < b ? -1 : 1)));
  makeDirectorySync(directory);
  await replaceFile(path.join(directory, fileName), `${JSON.stringify({ ...base, documents }, undefined, 2)}\n`);
}

/** Records that the directory and the cluster both have this value, or that neither has the document. */
export function markSynced({ documents }: Base, name: string, sha256: string | undefined): void {
  if (sha256 === undefined) documents.delete(name);
  else documents.set(name, sha256);
}
