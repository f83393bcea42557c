/**
 * A saved plan limits what an apply may do. It holds no content to publish: the apply plans again from the directory,
 * and must arrive at the same changes.
 */
import { readFileSync } from 'node:fs';
import * as z from 'zod';
import { replaceFile } from '../../base/system/replace-file.js';
import { decodeTextFile } from '../../base/system/text-file.js';
import { CommandError, CommandExit } from '../../terminal/exit-codes.js';
import { escapeControls } from '../../terminal/output/table.js';
import { idOf } from './change.js';
import type { Directory } from './directory.js';
import type { Plan } from './plan.js';
import { planJson } from './plan-text.js';

const flag = z.boolean().optional();
const optionsSchema = z.object({
  prune: flag,
  maxDeletions: z.int().optional(),
  disown: flag,
  takeOver: flag,
  overwrite: flag,
  keepTemporary: flag,
  replace: flag,
  again: flag,
  tolerate: z.array(z.string()).optional(),
  force: flag,
  override: z.string().optional(),
});
const schema = z.object({
  format: z.literal(1),
  directory: z.string(),
  digest: z.string(),
  cluster: z.object({ id: z.string(), name: z.string(), timeline: z.string() }),
  options: optionsSchema,
  changes: z.array(z.object({ fingerprint: z.string() })),
});
export type SavedPlan = z.infer<typeof schema>;

/** The options that a saved plan fixes. */
export const savedOptions = Object.keys(optionsSchema.shape);

export function toSaved(plan: Plan, directory: Directory, options: SavedPlan['options']): SavedPlan {
  return {
    format: 1,
    digest: directory.digest(),
    options: optionsSchema.parse(options),
    ...planJson(plan, { diffs: true }),
  };
}

export async function writePlan(file: string, saved: SavedPlan): Promise<void> {
  await replaceFile(file, `${JSON.stringify(saved, undefined, 2)}\n`);
}

export function readPlan(file: string): SavedPlan {
  try {
    return schema.parse(JSON.parse(decodeTextFile(readFileSync(file)).text));
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    const problem = code ? `cannot be read (${code})` : 'is not a plan from "quorate plan --out"';
    throw new CommandError(`${file} ${problem}`, CommandExit.USAGE);
  }
}

/** Changes that have been made in the meantime are fine, so that an interrupted apply can be repeated. */
export function checkUpToDate(saved: SavedPlan, plan: Plan, directory: Directory): void {
  const approved = new Set(saved.changes.map(({ fingerprint }) => fingerprint));
  const other = plan.changes.find(({ fingerprint, pending }) => !pending && !approved.has(fingerprint));
  const reason =
    ((saved.cluster.id !== plan.cluster.id || saved.cluster.timeline !== plan.cluster.timeline) &&
      'it was made for another cluster, or before a restore') ||
    ((saved.directory !== plan.directory || saved.digest !== directory.digest()) && 'the directory has changed') ||
    (other && `${idOf(other)} has changed`);
  if (reason)
    throw new CommandError(
      escapeControls(`the plan is out of date, because ${reason}; nothing was changed: plan again`),
      CommandExit.PRECONDITION,
    );
}
