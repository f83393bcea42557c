/**
 * Validates a new schema against all the documents that it covers. If the state machine rejects the command as stale,
 * the documents that changed in the meantime are validated again.
 */

import { covers } from '../../base/documents/key-pattern.js';
import { QuorateError } from '../../base/errors.js';
import { type Revision, revision as revisionOf } from '../../base/ids.js';
import { limits } from '../../base/limits.js';
import type { JobDocument } from '../../content/jobs.js';
import { type DocumentName, parseConfigKey } from '../../core/model/config-keys.js';
import { coveredKeys, type SchemaName } from '../../core/model/config-schema.js';
import type { ConfigContent } from '../../core/model/publication.js';
import type { Access } from '../call/access.js';
import { readBarrier } from '../call/async-call.js';
import type { Call } from '../call/call.js';
import { ContentJob, checkMayValidate } from './content-job.js';
import { tryApply } from './publish.js';

export interface SchemaText extends SchemaName {
  readonly text: string;
}

export interface NewSchema extends SchemaText {
  readonly fromNowOn: boolean;
  readonly dryRun: boolean;
  readonly requestId: string;
}

interface Covered extends DocumentName, ConfigContent {
  /** The release or proposal that holds this content, such as "release 41207". Undefined for the stable version. */
  readonly pendingIn?: string;
}

/**
 * Limits on one validation job. The job ends at either limit, so that other requests get a turn between jobs, both on
 * the main thread and in the worker.
 */
const documentsPerJob = 100;
const bytesPerJob = 128 * 1024;

/** Resolves to the revision of the write, or of the check in a dry run. */
export async function setSchema<Res>(call: Call<Res>, schema: NewSchema): Promise<Revision> {
  const { namespace, pattern, text, fromNowOn, dryRun, requestId } = schema;
  let checkedUpTo = revisionOf(0);
  await readBarrier(call);
  for (let attempt = 1; ; attempt++) {
    const { revision } = call;
    // A duplicate request gets the original response, even if it would now be rejected.
    const checksAll = !fromNowOn && !call.machine.hasCachedOutcome(requestId, call.caller.principal);
    await checkAll(call, schema, checksAll ? coveredContents(call, schema, checkedUpTo) : []);
    if (dryRun) return revision;
    if (checksAll) checkedUpTo = revision;
    const checkedAt = fromNowOn ? undefined : checkedUpTo;
    const applied = await tryApply(
      call,
      { kind: 'putSchema', namespace, pattern, text, checkedAt },
      requestId,
      attempt,
    );
    if (applied) return applied.revision;
  }
}

async function checkAll<Res>(call: Call<Res>, schema: NewSchema, contents: Iterable<Covered>): Promise<void> {
  const violations = await violationsIn(call, schema, contents);
  if (violations.length === 0) return;
  const name = `${schema.namespace}/${schema.pattern}`;
  const message = `existing documents do not match schema ${name}; fix them or use --skip-existing: ${violations.join('; ')}`;
  throw new QuorateError('SCHEMA_MISMATCH', message, { schema: name });
}

/** Returns the first violations of a schema by the content that it would cover. */
export function violationsOf<Res>(
  call: Call<Res>,
  schema: SchemaText,
  skips: (name: DocumentName) => boolean,
): Promise<string[]> {
  function* contents(): Generator<Covered> {
    for (const each of coveredContents(call, schema, revisionOf(0))) if (!skips(each)) yield each;
  }
  return violationsIn(call, schema, contents());
}

async function violationsIn<Res>(
  call: Call<Res>,
  { namespace, pattern, text }: SchemaText,
  contents: Iterable<Covered>,
): Promise<string[]> {
  const schema = { name: `${namespace}/${pattern}`, text };
  const violations: string[] = [];
  for (const { job, documents } of inJobs(call, contents)) {
    violations.push(...(await job.run('misfits', { schema, documents })));
    if (violations.length > limits.violationsListed || call.over) break;
  }
  const listed = violations
    .slice(0, limits.violationsListed)
    .map((each) => (each.length > 300 ? `${each.slice(0, 300)}…` : each));
  return violations.length > listed.length ? [...listed, 'and more'] : listed;
}

/** Always yields at least one job, so that the schema itself is validated. */
function* inJobs(call: Access, contents: Iterable<Covered>): Generator<{ job: ContentJob; documents: JobDocument[] }> {
  let job = new ContentJob(call);
  let documents: JobDocument[] = [];
  for (const content of contents) {
    checkMayValidate(call, content, content);
    const document = job.document(content, { ...content, value: call.keyring.open(content) });
    documents.push(content.pendingIn ? { ...document, name: `${document.name} in ${content.pendingIn}` } : document);
    if (documents.length < documentsPerJob && job.bytes < bytesPerJob) continue;
    yield { job, documents };
    [job, documents] = [new ContentJob(call), []];
  }
  yield { job, documents };
}

/**
 * Lazily yields the content that a schema covers and that changed after a revision: current documents, and pending
 * content that can go live without being validated again.
 */
function* coveredContents(call: Access, name: SchemaName, after: Revision): Generator<Covered> {
  yield* coveredDocuments(call, name, after);
  yield* coveredInReleases(call, name, after);
  yield* coveredInProposals(call, name, after);
}

function* coveredDocuments(call: Access, name: SchemaName, after: Revision): Generator<Covered> {
  const limit = limits.documentsPerSchema;
  const { keys, more } = call.machine.keysAt({ ...coveredKeys(name), revision: revisionOf(0), limit });
  if (more)
    throw new QuorateError(
      'CHECK_TOO_COSTLY',
      `${name.namespace}/${name.pattern} covers more than ${limit} documents; use a longer prefix or --skip-existing`,
    );
  for (const key of keys) {
    const document = call.machine.lastChange({ key, end: undefined }) > after && parseConfigKey(key);
    const found = document && call.machine.config(document.namespace, document.key);
    if (found) yield found;
  }
}

function* coveredInReleases(call: Access, { namespace, pattern }: SchemaName, after: Revision): Generator<Covered> {
  for (const { id, versions } of call.machine.releases.open(namespace)) {
    for (const { key, version } of versions) {
      const found = id > after && covers(pattern, key) && call.machine.configVersion(namespace, key, version);
      if (found && !found.deleted) yield { ...found, pendingIn: `release ${id}` };
    }
  }
}

/**
 * Scans the proposals of all namespaces, because a proposal for a layer includes its dependents in other namespaces.
 */
function* coveredInProposals(call: Access, name: SchemaName, after: Revision): Generator<Covered> {
  for (const { id, changedAt } of call.machine.proposals.openHeads()) {
    const proposal = changedAt > after && call.machine.proposals.get(id);
    if (!proposal || call.machine.proposals.findConflict(proposal)) continue;
    for (const [position, { namespace, key, base, version }] of proposal.changes.entries()) {
      // Skip outdated content: it is merged and validated again when the proposal is due.
      if (call.machine.documents.stableVersion(namespace, key) !== (version || base)) continue;
      const content =
        namespace === name.namespace && covers(name.pattern, key) && call.machine.proposals.pending(proposal, position);
      if (content && content !== 'delete') yield { namespace, key, ...content, pendingIn: `proposal ${id}` };
    }
  }
}
