/** Converts documents to the bodies of Apollo's responses. */
import { hash } from 'node:crypto';
import { encodeWhole, StepMeter, type Steps } from '../../base/async/steps.js';
import { FairTable } from '../../base/collections/fair-table.js';
import { contentTypeOfExtension } from '../../base/documents/content-type.js';
import { QuorateError } from '../../base/errors.js';
import { propertiesLines } from '../../base/formats/assignments.js';
import { propertiesText } from '../../base/formats/properties-text.js';
import { jsonList } from '../../base/json/json-pieces.js';
import { processMemory } from '../../base/memory/process-memory.js';
import { decodeTextFile } from '../../base/system/text-file.js';
import { type ConfigVersion, fullName } from '../../core/model/config-keys.js';
import type { LongWork } from '../../server/call/long-work.js';
import { SharedJobs } from '../../server/call/shared-jobs.js';
import type { HttpCall } from '../../server/http/http-call.js';
import type { Keyring } from '../../server/secrets/keyring.js';

/** The documents that make up a namespace: the app's own, the public one, or both in that order. */
export type Sources = readonly [ConfigVersion, ...ConfigVersion[]];

export type Format = 'json' | 'properties' | 'raw';

/** A small buffer keeps a slab of Node's pool in memory. */
const minCachedBytes = Buffer.poolSize;
/** Larger documents are never converted within the request's own turn. */
const maxQuickBytes = 32 * 1024;

/** Starts with the version numbers, for people who read a client's log. */
export function releaseKeyOf(sources: Sources): string {
  const content = JSON.stringify(sources.map((source) => [fullName(source), source.sha256]));
  return `${sources.map(({ version }) => `v${version}`).join('-')}-${hash('sha256', content).slice(0, 32)}`;
}

export function mediaTypeOf(format: Format, sources: Sources | undefined): string {
  if (format === 'json') return 'application/json';
  const source = sources?.[0];
  return (format === 'raw' && source && !isProperties(source) && contentTypeOfExtension(source.key)) || 'text/plain';
}

export class Contents {
  /** Each app has a share. */
  private readonly bodies = new FairTable<Buffer>(() => processMemory.budget('apolloCacheBytes'));
  private readonly jobs: SharedJobs<Buffer>;

  constructor(
    private readonly keyring: Keyring,
    longWork: LongWork,
  ) {
    this.jobs = new SharedJobs(longWork);
  }

  /**
   * Passes the body to `done`, or fails the call with INVALID_FIELD, MASTER_KEY_MISSING or SECRET_DAMAGED. Check the
   * caller's permissions first.
   * @param sources undefined for an empty namespace
   */
  serve(call: HttpCall, format: Format, sources: Sources | undefined, done: (body: Buffer) => void): void {
    if (!sources) {
      done(Buffer.from(format === 'json' ? '{}' : ''));
      return;
    }
    const name = `${format} ${releaseKeyOf(sources)}`;
    const steps = () => this.body(name, format, sources);
    this.jobs.serve(call, { name, queue: sources[0].namespace, steps }, done);
  }

  private *body(name: string, format: Format, sources: Sources): Steps<Buffer> {
    const body = this.bodies.get(name) ?? (yield* this.render(format, sources));
    const [{ namespace, key }] = sources;
    this.bodies.cache(name, body, `${namespace}/${key.split('/')[0]}`, Math.max(body.length, minCachedBytes));
    return body;
  }

  private *render(format: Format, sources: Sources): Steps<Buffer> {
    // Decrypting and decoding cannot be split, and would be repeated after a first step that is discarded.
    if (sources.some(({ value }) => value.length > maxQuickBytes)) yield;
    if (format === 'raw' && !isProperties(sources[0])) return Buffer.from(this.textOf(sources[0]));
    const items = new Map<string, string>();
    for (const source of sources.toReversed()) yield* this.collect(source, items);
    return yield* encodeWhole(format === 'json' ? jsonOf(items) : propertiesOf(items));
  }

  private *collect(source: ConfigVersion, items: Map<string, string>): Steps<void> {
    const text = this.textOf(source);
    if (!isProperties(source)) {
      items.set('content', text);
      return;
    }
    const meter = new StepMeter();
    for (const line of propertiesLines(text)) {
      if (line) items.set(line.assignment.key, line.assignment.value);
      if (meter.add(line?.assignment.written.length ?? 0)) yield;
    }
  }

  private textOf(source: ConfigVersion): string {
    const { text, problem } = decodeTextFile(this.keyring.open(source));
    if (problem) throw new QuorateError('INVALID_FIELD', `document ${fullName(source)} ${problem}`);
    return text;
  }
}

/** An object would move numeric keys to the front, and clients can be set to keep the order. */
function jsonOf(items: ReadonlyMap<string, string>): Iterable<string> {
  return jsonList(items, ([key, value]) => `${JSON.stringify(key)}:${JSON.stringify(value)}`, '{}');
}

function* propertiesOf(items: ReadonlyMap<string, string>): Generator<string> {
  for (const [key, value] of items) yield propertiesText([{ key, value, comment: '' }]);
}

function isProperties({ key }: ConfigVersion): boolean {
  return /\.properties$/i.test(key);
}
