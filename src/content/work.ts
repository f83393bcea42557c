/** Runs the worker's jobs, each with a time limit. */
import { createContext, Script } from 'node:vm';
import { present } from '../base/assert.js';
import { RecentMap } from '../base/collections/recent-map.js';
import { declaredFormat } from '../base/documents/content-type.js';
import { QuorateError } from '../base/errors.js';
import { readJson } from '../base/formats/json.js';
import { type Node, NULL, stringOf } from '../base/formats/node.js';
import { readsBack } from '../base/formats/yaml-writer.js';
import { limits } from '../base/limits.js';
import type {
  Candidate,
  JobDocument,
  JobError,
  JobInput,
  JobKind,
  JobOutput,
  JobRequest,
  JobResponse,
  JobSchema,
  MergeResult,
} from './jobs.js';
import { type Merged, merge } from './merge.js';
import { origins } from './origins.js';
import { cacheKeyOf, type Outcome, type OutcomeCache } from './outcome-cache.js';
import { formatOf, isStructured, keepParsed, nodesOf, previousNodesOf, textOf, withDocumentName } from './reading.js';
import { CompiledSchema } from './schema.js';
import { failuresOf, findViolation } from './schema-violation.js';
import { springConfigurations, springHint } from './spring-validation.js';

/** Keyed by schema text. */
const compiledSchemas = new RecentMap<string, CompiledSchema>(32);
/** The current activity, for the error message if the job fails or times out. */
let activity = '';

/**
 * Not a sandbox; no user code runs here. A script timeout is the only way to interrupt a regular expression without
 * killing the thread.
 */
const timed = new Script('job()');
const context = createContext();

export function runJob<Kind extends JobKind>(
  { kind, input }: JobRequest<Kind>,
  timeout: number = limits.contentJobMs,
  cache?: OutcomeCache,
): JobResponse<Kind> {
  try {
    activity = 'parsing the documents';
    const added = new Map<string, Outcome>();
    context.job = () => jobs[kind](input, cache && { get: (key) => cache.get(key), added });
    const output = timed.runInContext(context, { timeout });
    for (const [key, outcome] of added) cache?.add(key, outcome);
    return { output };
  } catch (error) {
    const { reason, message, metadata } = isTimeout(error) ? timeoutError(timeout) : toJobError(error);
    return { reason, message, metadata };
  } finally {
    context.job = undefined;
  }
}

function toJobError(error: unknown): QuorateError {
  if (error instanceof QuorateError) return error;
  if (error instanceof RangeError) return new QuorateError('CHECK_TOO_COSTLY', `${activity} needs too much memory`);
  if (error instanceof URIError)
    return new QuorateError('DOCUMENT_MALFORMED', `found a name that is not valid Unicode while ${activity}`);
  throw error;
}

function isTimeout(error: unknown): boolean {
  return (error as NodeJS.ErrnoException).code === 'ERR_SCRIPT_EXECUTION_TIMEOUT';
}

function timeoutError(timeout: number): QuorateError {
  return new QuorateError(
    'CHECK_TOO_COSTLY',
    `${activity} timed out after ${timeout / 1000} s; check for a slow regular expression, or publish less at once`,
  );
}

/** A job does not change the cache itself, because a timeout can interrupt it between any two statements. */
interface CacheView extends Pick<OutcomeCache, 'get'> {
  readonly added: Map<string, Outcome>;
}

const jobs: { readonly [Kind in JobKind]: (input: JobInput<Kind>, cache?: CacheView) => JobOutput<Kind> } = {
  publication,
  refusals: rejections,
  misfits,
  origins,
};

function publication(candidates: readonly Candidate[], cache?: CacheView): Map<string, MergeResult> {
  const finished = new Map<string, JobDocument>();
  const results = new Map<string, MergeResult>();
  const isLayer = new Set(candidates.flatMap(({ layers = [] }) => layers));
  for (const candidate of candidates) {
    const { name } = candidate;
    const layers = (candidate.layers ?? []).map((each) =>
      present(finished.get(each), 'layers precede their dependents'),
    );
    const { result } = cached(cache, candidate, layers, () => mergeAndCheck(candidate, layers, isLayer.has(name)));
    if (result) results.set(name, result);
    // A layer keeps its identity, and with it its parsed form, also if the caller passes it to several jobs.
    finished.set(name, result ? { ...candidate, value: result.value } : candidate);
  }
  return results;
}

/** The time that a confidential document takes must not confirm a guess of its content. */
function cached(
  cache: CacheView | undefined,
  candidate: Candidate,
  layers: readonly JobDocument[],
  work: () => Outcome,
) {
  if (!cache || candidate.confidential || !(candidate.layers ?? candidate.schemas)) return work();
  const key = cacheKeyOf(candidate, layers);
  const outcome = cache.get(key) ?? work();
  cache.added.set(key, outcome);
  return outcome;
}

function mergeAndCheck(candidate: Candidate, layers: readonly JobDocument[], isLayer: boolean): Outcome {
  const { schemas } = candidate;
  if (!candidate.layers) {
    if (schemas && isLayer && isChecked(candidate, schemas)) keepParsed(candidate);
    if (schemas) check(candidate, schemas);
    return { result: undefined };
  }
  const { yaml, ...result } = mergeWithinLimit(candidate, layers);
  // Parsing the YAML again would take longer than merging it.
  if (schemas) check({ ...candidate, value: result.value }, schemas, yaml && readsBack(yaml) ? [yaml] : undefined);
  return { result };
}

function mergeWithinLimit(document: JobDocument, layers: readonly JobDocument[]): Merged {
  activity = `merging ${document.name}`;
  const result = merge(document, layers);
  if (result.value.length <= limits.configValueBytes) return result;
  throw new QuorateError(
    'VALUE_TOO_LARGE',
    `${document.name} would be ${result.value.length} bytes after merging its layers; ` +
      `the limit is ${limits.configValueBytes}`,
  );
}

function misfits({ schema, documents }: JobInput<'misfits'>): string[] {
  activity = `parsing schema ${schema.name}`;
  compiled(schema);
  const found = rejections(new Map(documents.map((document, i) => [i, { ...document, schemas: [schema] }])));
  return [...found.values()].map(({ message }) => message.replace(` (schema ${schema.name})`, ''));
}

function rejections(candidates: ReadonlyMap<number, Candidate>): Map<number, JobError> {
  const found = new Map<number, JobError>();
  for (const [id, candidate] of candidates) {
    try {
      if (candidate.schemas) check(candidate, candidate.schemas);
    } catch (error) {
      const { reason, message, metadata } = toJobError(error);
      found.set(id, { reason, message, metadata });
    }
  }
  return found;
}

function isChecked(document: JobDocument, schemas: readonly JobSchema[]): boolean {
  return schemas.length > 0 || isStructured(declaredFormat(document));
}

/** @param parsed the document's values, if they are known */
function check(document: JobDocument, schemas: readonly JobSchema[], parsed?: readonly Node[]): void {
  if (!isChecked(document, schemas)) return;
  const { name, confidential } = document;
  activity = `parsing ${name}`;
  const values = parsed ?? valuesOf(document);
  const isSpring = document.merge === 'spring';
  for (const schema of schemas) {
    activity = `validating ${name} against schema ${schema.name}`;
    const find = (value: Node, tolerated?: ReadonlySet<string>) =>
      withDocumentName(document, () => findViolation(compiled(schema), value, confidential, tolerated));
    for (const value of values) {
      let violation = find(value);
      if (violation && isSpring && document.isStored) violation = find(value, storedFailures(document, schema));
      if (!violation) continue;
      const { path, problem } = violation;
      const hint = isSpring && !confidential ? springHint(value, path) : '';
      const message = `${name}${path && ` at ${path}`}: ${problem}${hint} (schema ${schema.name})`;
      throw new QuorateError('SCHEMA_MISMATCH', message, { document: name, schema: schema.name, path });
    }
  }
}

/** A stored version may have been validated as YAML 1.2. Its violations must not block its layers or a rollback. */
function storedFailures(document: JobDocument, schema: JobSchema): Set<string> {
  return withDocumentName(document, () => {
    const configurations = springConfigurations(previousNodesOf(document));
    return new Set(configurations.flatMap((value) => failuresOf(compiled(schema), value)));
  });
}

/**
 * Returns the values to validate against schemas. Text without a content type, such as `8080`, is treated as JSON if it
 * parses as JSON.
 */
function valuesOf(document: JobDocument): readonly Node[] {
  if (formatOf(document) === 'text' && document.contentType === '') return [jsonOrText(textOf(document))];
  const nodes = nodesOf(document, document.merge);
  if (nodes.length === 0) return formatOf(document) === 'properties' ? [new Map()] : [NULL];
  return document.merge === 'spring' ? withDocumentName(document, () => springConfigurations(nodes)) : nodes;
}

function jsonOrText(text: string): Node {
  try {
    return readJson(text);
  } catch {
    return stringOf(text);
  }
}

function compiled({ text }: JobSchema): CompiledSchema {
  const schema = compiledSchemas.get(text) ?? CompiledSchema.of(text);
  compiledSchemas.set(text, schema);
  return schema;
}
