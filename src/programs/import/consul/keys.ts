/** Copies Consul's keys with their flags, and compares the cluster's keys with Consul's. */
import * as z from 'zod';
import { limits } from '../../../base/limits.js';
import { size } from '../../../terminal/output/table.js';
import { type Blocking, type ConsulServer, pathOf } from './consul-server.js';
import { type Copied, Findings, type SourceComparison } from './findings.js';
import { flags, listOf, orElse, text } from './json.js';
import { digestOf, unknownOrigin, type WrittenKey } from './state.js';
import { isAnonymousAt } from './visibility.js';

const itemSchema = z.object({
  Key: z.string(),
  /** Base64-encoded. */
  Value: text,
  Flags: orElse(flags, '0'),
  Session: text,
  ModifyIndex: orElse(z.number(), 0),
});
const itemsSchema = listOf(itemSchema);
const txnSchema = z.object({ Results: listOf(z.object({ KV: itemSchema })) });

export type Item = z.output<typeof itemSchema>;
export type Items = ReadonlyMap<string, Item>;

export interface SourceKeys {
  readonly items: Items;
  /** False if ACLs may have hidden keys. Nothing is deleted then. */
  readonly isComplete: boolean;
}

/** The request body of a transaction is limited to 512 KiB. */
const maxOperations = 64;
const maxBatchBytes = 256 * 1024;
const operationOverheadBytes = 200;

export async function readKeys(
  server: ConsulServer,
  prefix: string,
  blocking?: Blocking,
): Promise<{ readonly items: Items; readonly index: number; readonly filtered: boolean }> {
  const { found, ...rest } = await server.get(`kv/${pathOf(prefix)}?recurse`, itemsSchema, blocking);
  return { items: new Map(found.map((item) => [item.Key, item])), ...rest };
}

export class KeyCopy {
  readonly copied: Copied = { puts: 0, deletes: 0 };
  readonly overwritten = new Findings();
  /**
   * The digest in Consul of each key that this import has processed. A key is written again only if its digest changes.
   */
  private readonly handled = new Map<string, string>();
  /** The cluster's error for each key that it rejected. */
  private readonly rejected = new Map<string, string>();

  /**
   * @param written the keys that the import owns; updated with every write
   * @param save stores `written` before keys are added to the cluster
   */
  constructor(
    private readonly cluster: ConsulServer,
    private readonly prefix: string,
    private readonly written: Map<string, WrittenKey>,
    private readonly save: () => Promise<void> = () => Promise.resolve(),
  ) {}

  /** Returns the keys that the cluster has with a different value or flags. */
  async conflictsWith(items: Items): Promise<string[]> {
    const { items: here } = await readKeys(this.cluster, this.prefix);
    return [...items.values()].filter((item) => !isSame(here.get(item.Key) ?? item, item)).map(({ Key }) => Key);
  }

  /** @param signal stops the sync between two writes */
  async sync({ items, isComplete }: SourceKeys, signal?: AbortSignal): Promise<void> {
    for (const key of this.handled.keys()) if (!items.has(key)) this.handled.delete(key);
    const changed = [...items.values()].filter(
      (item) => unsupportedReason(item) === undefined && this.handled.get(item.Key) !== itemDigest(item),
    );
    const gone = isComplete ? this.goneFrom(items) : [];
    if (changed.length + gone.length === 0) return;
    const { items: here, filtered } = await this.readCluster(gone);
    // With no saved state, a key that both Consul and the cluster have suggests an earlier import, which may have
    // written the cluster's other keys too.
    if (this.written.size === 0 && changed.some(({ Key }) => here.has(Key)))
      for (const key of here.keys()) this.written.set(key, unknownOrigin);

    const recorded = this.written.size;
    const toSet: Item[] = [];
    for (const item of changed) {
      const existing = here.get(item.Key);
      if (!this.written.has(item.Key)) this.written.set(item.Key, unknownOrigin);
      if (existing && isSame(existing, item)) this.handled.set(item.Key, itemDigest(item));
      else if (!existing || this.protectedReason(item, existing) === undefined) {
        if (existing && !this.isAsWritten(existing))
          this.overwritten.add('keys that had a different value in the cluster', item.Key);
        toSet.push(item);
      }
    }
    // Save the state before writing, so that after a crash the next import knows that these keys may be copies.
    if (this.written.size > recorded) await this.save();
    const toDelete: Item[] = [];
    for (const key of gone) {
      const existing = here.get(key);
      // Forget a missing key only if ACLs cannot have hidden it. A later import still has to delete a hidden copy.
      if (!existing && !filtered) this.written.delete(key);
      if (existing && this.isAsWritten(existing)) toDelete.push({ ...existing, Value: '' });
    }
    for (const batch of batchesOf(toDelete)) if (!signal?.aborted) await this.delete(batch);
    for (const batch of batchesOf(toSet)) if (!signal?.aborted) await this.set(batch);
  }

  async compare({ items, isComplete }: SourceKeys, comparison: SourceComparison): Promise<void> {
    const { items: here, filtered } = await this.readCluster(this.goneFrom(items));
    const { differences, extra, leftAlone, notImported } = comparison;
    if (filtered)
      comparison.incomplete.add('the cluster hides some keys from this user: log in as a user who can read all keys');
    comparison.keys = items.size;
    for (const item of items.values()) {
      const difference = this.differenceOf(item, here.get(item.Key));
      if (difference !== undefined) differences.add(difference, item.Key);
      if (item.Session !== '') notImported.add('locks; only the values of these keys are copied', item.Key);
    }
    if (!isComplete) return;
    for (const existing of here.values()) {
      const { Key: key } = existing;
      if (items.has(key)) continue;
      const written = this.written.get(key);
      if (!written) leftAlone.add('keys that other clients wrote in the cluster', key);
      else if (written.index === unknownOrigin.index)
        extra.add('keys that only the cluster has, possibly from an earlier import', key);
      else if (this.isAsWritten(existing)) differences.add('keys deleted at the source during the import', key);
      else extra.add('keys deleted at the source, but changed in the cluster and therefore kept', key);
    }
  }

  private goneFrom(source: Items): readonly string[] {
    return [...this.written.keys()].filter((key) => !source.has(key));
  }

  /**
   * Reads the cluster's keys, and whether ACLs may have hidden some.
   * @param gone keys deleted at the source. An anonymous client cannot tell if a missing copy is deleted or hidden.
   */
  private async readCluster(gone: readonly string[]): Promise<{ readonly items: Items; readonly filtered: boolean }> {
    const { items, filtered } = await readKeys(this.cluster, this.prefix);
    const isInDoubt = gone.some((key) => !items.has(key));
    return { items, filtered: filtered || (isInDoubt && (await isAnonymousAt(this.cluster))) };
  }

  private differenceOf(item: Item, existing: Item | undefined): string | undefined {
    if (existing && isSame(existing, item)) return undefined;
    const rejection = this.rejected.get(item.Key);
    if (rejection !== undefined) return `keys that the cluster rejected with "${rejection}"`;
    if (!existing) return unsupportedReason(item) ?? 'keys missing in the cluster';
    return unsupportedReason(item) ?? this.protectedReason(item, existing) ?? 'keys with a different value or flags';
  }

  private protectedReason(item: Item, existing: Item): string | undefined {
    if (existing.Session !== '') return 'keys locked in the cluster and therefore not overwritten';
    if (this.written.get(item.Key)?.digest !== itemDigest(item)) return undefined;
    return 'keys changed only in the cluster and therefore not overwritten; delete them there to copy them again';
  }

  private isAsWritten(existing: Item): boolean {
    const written = this.written.get(existing.Key);
    return written?.index === existing.ModifyIndex && written.digest === itemDigest(existing);
  }

  private async set(batch: readonly Item[]): Promise<void> {
    const [first] = batch;
    if (first && bytesOf(first) > maxBatchBytes) return this.setLarge(first);
    const operations = batch.map(({ Key, Value, Flags }) => ({ KV: { Verb: 'set', Key, Value, Flags } }));
    const response = await this.cluster.put('txn', JSON.stringify(operations));
    if (response.status === 200) {
      const { Results } = this.cluster.parse('txn', response.text, txnSchema);
      for (const [at, item] of batch.entries()) this.noteWritten(item, Results[at]?.KV.ModifyIndex ?? 0);
    } else if (first && batch.length === 1) this.rejected.set(first.Key, response.text.trim());
    else for (const item of batch) await this.set([item]);
  }

  /** Writes a large value on its own, because base64 encoding would exceed the transaction size limit. */
  private async setLarge(item: Item): Promise<void> {
    // With escaped slashes, the server does not normalize a key such as a//b.
    const path = `kv/${encodeURIComponent(item.Key)}`;
    const response = await this.cluster.put(`${path}?flags=${item.Flags}`, Buffer.from(item.Value, 'base64'));
    if (response.status !== 200) this.rejected.set(item.Key, response.text.trim());
    else this.noteWritten(item, (await this.cluster.get(path, itemsSchema)).found[0]?.ModifyIndex ?? 0);
  }

  private noteWritten(item: Item, index: number): void {
    const digest = itemDigest(item);
    this.written.set(item.Key, { digest, index });
    this.handled.set(item.Key, digest);
    this.rejected.delete(item.Key);
    this.copied.puts++;
  }

  private async delete(batch: readonly Item[]): Promise<void> {
    const operations = batch.map(({ Key, ModifyIndex }) => ({ KV: { Verb: 'delete-cas', Key, Index: ModifyIndex } }));
    const { status } = await this.cluster.put('txn', JSON.stringify(operations));
    if (status === 200) {
      for (const { Key } of batch) this.written.delete(Key);
      this.copied.deletes += batch.length;
    } else if (batch.length > 1) for (const item of batch) await this.delete([item]);
  }
}

function unsupportedReason({ Key, Value }: Item): string | undefined {
  if (Key.startsWith('/')) return 'keys that begin with "/", which the cluster reserves for other protocols';
  // Go's JSON encoder replaces invalid bytes, so the real name is unknown.
  if (Key.includes('\uFFFD')) return 'keys whose name is not valid UTF-8';
  if (Buffer.byteLength(Value, 'base64') > limits.consulBodyBytes)
    return `keys whose value exceeds the limit of ${size(limits.consulBodyBytes)}`;
  return undefined;
}

function isSame(a: Item, b: Item): boolean {
  return a.Flags === b.Flags && a.Value === b.Value;
}

function itemDigest({ Flags, Value }: Item): string {
  return digestOf(`${Flags} ${Value}`);
}

function bytesOf({ Key, Value }: Item): number {
  return operationOverheadBytes + Buffer.byteLength(JSON.stringify(Key)) + Value.length;
}

/** An item that exceeds the size of a batch gets a batch of its own. */
function* batchesOf(items: readonly Item[]): Generator<readonly Item[]> {
  let batch: Item[] = [];
  let bytes = 0;
  for (const item of items) {
    if (batch.length === maxOperations || (batch.length > 0 && bytes + bytesOf(item) > maxBatchBytes)) {
      yield batch;
      [batch, bytes] = [[], 0];
    }
    batch.push(item);
    bytes += bytesOf(item);
  }
  if (batch.length > 0) yield batch;
}
