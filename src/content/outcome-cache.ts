/**
 * Remembers the documents that were merged and validated without an error. `quorate apply` plans twice, and a member
 * gets each of its requests as a dry run first. The key is a hash of all inputs, so an entry is never out of date.
 */
import { createHash } from 'node:crypto';
import { asBuffer } from '../base/bytes.js';
import type { Candidate, JobDocument, MergeResult } from './jobs.js';

export interface Outcome {
  /** Undefined if the document has no layers. */
  readonly result: MergeResult | undefined;
}

/** The key and the Map's own memory. */
const entryOverhead = 128;

/** V8 stores a string with one byte per character only if all of them are Latin-1. */
function bytesOf(text: string): number {
  return entryOverhead + text.length * (/[\u0100-\uffff]/.test(text) ? 2 : 1);
}

export class OutcomeCache {
  /** As JSON, oldest first. Text counts against a thread's heap limit, and keeps no larger string alive. */
  private readonly entries = new Map<string, string>();
  private size = 0;

  constructor(private readonly maxBytes: number) {}

  get(key: string): Outcome | undefined {
    const text = this.entries.get(key);
    if (text === undefined) return undefined;
    const stored: (Omit<MergeResult, 'value'> & { readonly value: string }) | null = JSON.parse(text);
    return { result: stored ? { ...stored, value: new Uint8Array(Buffer.from(stored.value, 'latin1')) } : undefined };
  }

  add(key: string, { result }: Outcome): void {
    if (this.entries.has(key)) return;
    const text = JSON.stringify(result ? { ...result, value: asBuffer(result.value).toString('latin1') } : null);
    this.entries.set(key, text);
    this.size += bytesOf(text);
    for (const [oldest, entry] of this.entries) {
      if (this.size <= this.maxBytes) break;
      this.entries.delete(oldest);
      this.size -= bytesOf(entry);
    }
  }
}

/** Covers every field of the candidate, including its schemas, and of its merged layers. */
export function cacheKeyOf(candidate: Candidate, layers: readonly JobDocument[]): string {
  const { schemas, ...document } = candidate;
  return digestOf([digestOf(document), schemas?.map(sharedDigestOf) ?? null, layers.map(sharedDigestOf)]);
}

/** Layers and schemas are shared by many documents, and may be much larger than those. */
const sharedDigests = new WeakMap<object, string>();

function sharedDigestOf(input: object): string {
  const digest = sharedDigests.get(input) ?? digestOf(input);
  sharedDigests.set(input, digest);
  return digest;
}

function digestOf(input: object): string {
  const hash = createHash('sha256');
  const add = (value: unknown): void => {
    if (value instanceof Uint8Array) hash.update(`<${value.length}>`).update(value);
    else if (typeof value !== 'object' || value === null) hash.update(`${JSON.stringify(value)},`);
    else {
      hash.update('{');
      for (const part of Object.entries(value).flat()) add(part);
      hash.update('}');
    }
  };
  add(input);
  return hash.digest('base64');
}
