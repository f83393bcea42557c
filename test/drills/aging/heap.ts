/** Summarizes a V8 heap snapshot. */
import { readFileSync } from 'node:fs';

export interface Heap {
  /** Objects, arrays and strings. */
  readonly dataBytes: number;
  /** Buffers, and other memory outside the V8 heap. */
  readonly nativeBytes: number;
  /** The number of objects by class. */
  readonly instances: ReadonlyMap<string, number>;
}

interface Snapshot {
  readonly snapshot: { readonly meta: { readonly node_fields: string[]; readonly node_types: [string[]] } };
  readonly nodes: readonly number[];
  readonly strings: readonly string[];
}

/** Compiled code and its metadata, which grow by megabytes in each round as more functions become hot. */
const engineTypes = ['code', 'object shape', 'hidden', 'synthetic'];

export function readHeap(file: string): Heap {
  const { snapshot, nodes, strings }: Snapshot = JSON.parse(readFileSync(file, 'utf8'));
  const { node_fields: fields, node_types: types } = snapshot.meta;
  const heap = { dataBytes: 0, nativeBytes: 0, instances: new Map<string, number>() };
  for (let at = 0; at < nodes.length; at += fields.length) {
    const field = (name: string) => nodes[at + fields.indexOf(name)] ?? 0;
    const type = types[0][field('type')] ?? '';
    if (type === 'native') heap.nativeBytes += field('self_size');
    else if (!engineTypes.includes(type)) heap.dataBytes += field('self_size');
    const name = strings[field('name')] ?? '';
    if (type === 'object') heap.instances.set(name, (heap.instances.get(name) ?? 0) + 1);
  }
  return heap;
}
