/** `quorate import --from-apollo`, `--from-nacos`. A second run publishes only what is still missing. */

import path from 'node:path';
import { inBatches } from '../../../base/collections/batches.js';
import { limits } from '../../../base/limits.js';
import type { ConfigClient, ConfigDocument } from '../../../client/index.js';
import { confirmed } from '../../../terminal/auth/prompts.js';
import { CommandError, CommandExit } from '../../../terminal/exit-codes.js';
import { type Change, changeJson, changeLine, takesEffect } from '../../../terminal/folder/changes.js';
import { editableContent } from '../../../terminal/folder/editable-content.js';
import { counted, escapeControls } from '../../../terminal/output/table.js';
import type { Session } from '../../../terminal/session.js';
import type { Terminal } from '../../../terminal/terminal.js';
import { importMergeRules } from '../merge-rules.js';
import type { Exported } from './exported.js';
import type { ArchiveOptions } from './options.js';
import { readArchive } from './read-archive.js';

interface Planned extends Exported, Change {
  readonly ifVersion: number;
  /** Set if the document has gained layers since an earlier import, so that only its own values are replaced. */
  readonly part: 'own' | undefined;
}

export async function importArchive(
  file: string,
  options: ArchiveOptions,
  session: Session,
  terminal: Terminal,
): Promise<void> {
  const { config } = session.client;
  const changes = await plan(session, await readArchive(file, options, terminal), options);
  const pending = changes.filter(takesEffect);
  const conflicts = changes.filter(({ action }) => action === 'conflict').length;
  await session.announceCluster();
  if (!session.format) for (const change of changes) terminal.write(`${lineOf(change, terminal)}\n`);
  const applied = !options.dryRun && conflicts === 0;
  const documents = counted(pending.length, 'document');
  if (applied && pending.length > 0) {
    if (!options.yes) await confirmed(`Publish ${documents}?`, session);
    const { author = await session.currentUser(), comment = `imported from ${path.basename(file)}` } = options;
    await publish(config, pending, { author, comment }, terminal);
    // Use Spring's merge rules, because applications of Nacos and Apollo expect layers to behave like separate Spring
    // files.
    for (const namespace of new Set(pending.map(({ name }) => name.slice(0, name.indexOf('/')))))
      await importMergeRules(namespace, 'spring', session);
  }
  session.printResult({ changes: changes.map(changeJson), applied }, () =>
    conflicts > 0 ? 'nothing published' : `${documents} ${applied ? 'published' : 'would be published'}`,
  );
  if (conflicts > 0)
    throw new CommandError(
      `the cluster has different values for ${counted(conflicts, 'document')}: overwrite with --force, or exclude with --skip`,
      CommandExit.PRECONDITION,
    );
}

function lineOf({ name, action, note = '' }: Change, terminal: Terminal): string {
  return changeLine({ action, name: escapeControls(name), note: escapeControls(note) }, terminal);
}

async function plan(session: Session, documents: readonly Exported[], options: ArchiveOptions): Promise<Planned[]> {
  const planOne = async (document: Exported): Promise<Planned> => {
    const existing = document.value && (await session.client.config.get(document.name));
    const decision = decide(document, existing, await editableContent(existing, session), options);
    return { ...document, ifVersion: existing?.version ?? 0, part: existing?.layers && 'own', ...decision };
  };
  const planned: Planned[] = [];
  for (const batch of inBatches(documents)) planned.push(...(await Promise.all(batch.map(planOne))));
  return planned;
}

function decide(
  { value, secret, note, description }: Exported,
  existing: ConfigDocument | undefined,
  written: Uint8Array | undefined,
  { force }: ArchiveOptions,
): Omit<Change, 'name'> {
  if (!value) return { action: 'skip', note };
  const isEqual = written !== undefined && Buffer.compare(written, value) === 0;
  if (isEqual && (existing?.secret || !secret)) return { action: 'keep', note: 'already up to date' };
  if (existing && !isEqual && !force)
    return { action: 'conflict', note: `the cluster has version ${existing.version}` };
  const notes = [secret && 'secret', note, description && `description: ${description}`];
  return { action: existing ? 'change' : 'add', note: notes.filter(Boolean).join('; ') || undefined };
}

/** A publish request has one comment, so documents with different descriptions are published separately. */
function byDescription(documents: readonly Planned[]): Planned[][] {
  const groups = new Map<string | undefined, Planned[]>();
  for (const document of documents) {
    const group = groups.get(document.description) ?? [];
    group.push(document);
    groups.set(document.description, group);
  }
  return [...groups.values()];
}

function commentOf(document: Planned | undefined, comment: string, terminal: Terminal): string {
  if (!document?.description) return comment;
  const both = comment ? `${document.description} (${comment})` : document.description;
  if (both.length <= limits.commentLength) return both;
  if (document.description.length > limits.commentLength)
    terminal.writeError(
      `warning: the description of ${document.name} was truncated to ${limits.commentLength} characters`,
    );
  return document.description.slice(0, limits.commentLength).replace(/\p{Cs}$/u, '');
}

async function publish(
  config: ConfigClient,
  pending: readonly Planned[],
  { author, comment }: { readonly author: string; readonly comment: string },
  terminal: Terminal,
): Promise<void> {
  let done = 0;
  try {
    for (const batch of byDescription(pending).flatMap((group) => inBatches(group))) {
      await config.publish(
        batch.map(({ name, value = '', contentType, secret, ifVersion, part }) => ({
          name,
          put: value,
          contentType,
          secret,
          ifVersion,
          part,
        })),
        { author, comment: commentOf(batch[0], comment, terminal) },
      );
      done += batch.length;
    }
  } catch (error) {
    if (done > 0)
      terminal.writeError(
        `published ${done} of ${counted(pending.length, 'document')}; run the same command again to continue`,
      );
    throw error;
  }
}
