/** `quorate import --from-apollo`, `--from-nacos`. A second run publishes only what is still missing. */

import path from 'node:path';
import type { ConfigClient, ConfigDocument, MutationOptions } from '../../../client/index.js';
import { confirmed } from '../../auth/questions.js';
import { inBatches } from '../../batches.js';
import { asWritten } from '../../commands/config/layering.js';
import { CommandError, CommandExit } from '../../exit-codes.js';
import { type Change, changeJson, changeLine, takesEffect } from '../../folder/changes.js';
import type { Session } from '../../session.js';
import { counted, escapeControls } from '../../table.js';
import type { Terminal } from '../../terminal.js';
import { importMergeRules } from '../merge-rules.js';
import type { Exported } from './exported.js';
import type { ArchiveOptions } from './options.js';
import { readArchive } from './read-archive.js';

interface Planned extends Exported, Change {
  readonly ifVersion: number;
  /** Of a document that has been given layers since an earlier import. */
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
  const due = changes.filter(takesEffect);
  const conflicts = changes.filter(({ action }) => action === 'conflict').length;
  await session.tellCluster();
  if (!session.format) for (const change of changes) terminal.write(`${lineOf(change, terminal)}\n`);
  const applied = !options.dryRun && conflicts === 0;
  const documents = counted(due.length, 'document');
  if (applied && due.length > 0) {
    if (!options.yes) await confirmed(`Publish ${documents}?`, terminal);
    const { author = await session.ownName(), comment = `imported from ${path.basename(file)}` } = options;
    await publish(config, due, { author, comment }, terminal);
    // Nacos and Apollo serve Spring applications, which expect layers to rank as separate files do.
    for (const namespace of new Set(due.map(({ name }) => name.slice(0, name.indexOf('/')))))
      await importMergeRules(namespace, 'spring', session);
  }
  session.answer({ changes: changes.map(changeJson), applied }, () =>
    conflicts > 0 ? 'nothing published' : `${documents} ${applied ? 'published' : 'would be published'}`,
  );
  if (conflicts > 0)
    throw new CommandError(
      `the cluster differs in ${counted(conflicts, 'document')}: overwrite with --force, or leave out with --skip`,
      CommandExit.PRECONDITION,
    );
}

function lineOf({ name, action, note = '' }: Change, terminal: Terminal): string {
  return changeLine({ action, name: escapeControls(name), note: escapeControls(note) }, terminal);
}

async function plan(session: Session, documents: readonly Exported[], options: ArchiveOptions): Promise<Planned[]> {
  const planOne = async (document: Exported): Promise<Planned> => {
    const there = document.value && (await session.client.config.get(document.name));
    const decision = decide(document, there, await asWritten(there, session), options);
    return { ...document, ifVersion: there?.version ?? 0, part: there?.layers && 'own', ...decision };
  };
  const planned: Planned[] = [];
  for (const batch of inBatches(documents)) planned.push(...(await Promise.all(batch.map(planOne))));
  return planned;
}

function decide(
  { value, secret, note }: Exported,
  there: ConfigDocument | undefined,
  written: Uint8Array | undefined,
  { force }: ArchiveOptions,
): Omit<Change, 'name'> {
  if (!value) return { action: 'skip', note };
  const isEqual = written !== undefined && Buffer.compare(written, value) === 0;
  if (isEqual && (there?.secret || !secret)) return { action: 'keep', note: 'it is there already' };
  if (there && !isEqual && !force) return { action: 'conflict', note: `the cluster has version ${there.version}` };
  return { action: there ? 'change' : 'add', note: [secret && 'secret', note].filter(Boolean).join('; ') || undefined };
}

async function publish(
  config: ConfigClient,
  due: readonly Planned[],
  label: MutationOptions,
  terminal: Terminal,
): Promise<void> {
  let done = 0;
  try {
    for (const batch of inBatches(due)) {
      await config.publish(
        batch.map(({ name, value = '', contentType, secret, ifVersion, part }) => ({
          name,
          put: value,
          contentType,
          secret,
          ifVersion,
          part,
        })),
        label,
      );
      done += batch.length;
    }
  } catch (error) {
    if (done > 0) terminal.complain(`${done} of ${due.length} are published; the same command goes on from there`);
    throw error;
  }
}
