/** Shows one entry of the timeline in full. The diffs come from the documents' history, so the timeline stores no values. */
import { concurrently } from '../../../base/async/concurrently.js';
import { reasonOf } from '../../../client/errors.js';
import type { Change, ChangedDocument, ConfigDocument, QuorateClient } from '../../../client/index.js';
import { type Difference, difference, diffText } from '../../../terminal/output/diff-text.js';
import { placeholderFor } from '../../../terminal/output/document-format.js';
import { escapeControls, time } from '../../../terminal/output/table.js';
import type { Terminal } from '../../../terminal/terminal.js';
import { commitText, undoCommandOf, whatOf, whoOf } from '../../change-text.js';

/** `withheld` says why there is no diff. */
type Compared = ChangedDocument & { readonly diff?: Difference; readonly withheld?: string };

export type DetailedChange = Omit<Change, 'documents'> & { readonly documents: Compared[] };

/** The documents of all entries share one limit of requests, whether an entry has one document or a hundred. */
export async function withDiffs(client: QuorateClient, changes: readonly Change[]): Promise<DetailedChange[]> {
  const wanted = changes.flatMap(({ namespace, documents }) => documents.map((document) => ({ namespace, document })));
  const compared = await concurrently(wanted, async ({ namespace, document }) => ({
    ...document,
    ...(await compare(client, namespace, document)),
  }));
  return changes.map((change) => ({ ...change, documents: compared.splice(0, change.documents.length) }));
}

async function compare(client: QuorateClient, namespace: string, document: ChangedDocument) {
  const { key, previousVersion, version, secret } = document;
  if (secret) return { withheld: '(secret)' };
  const values: (Uint8Array | undefined)[] = [];
  for (const wanted of [previousVersion, version]) {
    const [found] = wanted
      ? await client.config.history({ namespace, key }, { limit: 1, beforeVersion: wanted + 1 }).catch(noneIfPurged)
      : [];
    const withheld = (found?.version ?? 0) === wanted ? placeholderFor(found) : `(version ${wanted} is no longer kept)`;
    if (withheld) return { withheld };
    values.push(found?.value);
  }
  const { lines, ...found } = difference(values[0], values[1]);
  return { diff: { ...found, lines: lines.map(({ kind, line }) => ({ kind, line })) } };
}

/** An entry outlasts the purge of its document, and the removal of its namespace. */
function noneIfPurged(error: unknown): readonly ConfigDocument[] {
  if (reasonOf(error) !== 'CONFIG_NOT_FOUND') throw error;
  return [];
}

/** @param others the other entries of its group */
export function detailsText(change: DetailedChange, terminal: Terminal, others: readonly Change[] = []): string {
  const { id, atMs, reason, override, commit, fields, namespace, name, schema, documents } = change;
  const undo = others.length > 0 && undoCommandOf([change, ...others]);
  const head = [
    `${id}  ${time(atMs)}  ${whatOf(change)}`,
    `  who: ${whoOf(change)}`,
    ...(reason ? [`  why: ${reason}`] : []),
    ...(override ? [`  override: ${override}`] : []),
    ...(commit ? [`  commit: ${commitText(change)}`] : []),
    ...others.map((each) => `  same change: ${each.id}  ${whatOf(each)}`),
    ...(undo ? [`  undo all of it: ${undo}`] : []),
    ...fields.map(({ name, before, after }) => `  ${name}: ${before || '(not set)'} -> ${after || '(not set)'}`),
  ];
  const diffs = documents.flatMap(({ key, previousVersion, version, deleted, diff, withheld = '' }) => [
    `--- ${namespace}/${key} ${previousVersion ? `version ${previousVersion}` : '(nothing)'}`,
    `+++ ${namespace}/${key} version ${version}${deleted ? ' (deleted)' : ''}`,
    diff ? diffText(diff, terminal) : withheld,
  ]);
  if (schema)
    diffs.push(
      `--- schema ${namespace}/${name}${schema.before ? '' : ' (nothing)'}`,
      `+++ schema ${namespace}/${name}${schema.after ? '' : ' (deleted)'}`,
      diffText(difference(Buffer.from(schema.before), Buffer.from(schema.after)), terminal),
    );
  return `${[...head.map(escapeControls), ...diffs].join('\n')}\n`;
}
