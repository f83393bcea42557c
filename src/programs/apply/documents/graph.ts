/** The layers between the documents that a plan touches, both before and after it. */

import { concurrently } from '../../../base/async/concurrently.js';
import { groupBy } from '../../../base/collections/group-by.js';
import type { ConfigDocument } from '../../../client/index.js';
import type { DocumentChange } from './compare.js';
import { layersOf, type StoredDocuments } from './stored.js';

export class DocumentGraph {
  /** The stable versions of the changed documents and of their dependents. */
  private readonly heads = new Map<string, ConfigDocument | undefined>();
  /** Maps a layer to the documents that use it now, or will. */
  private readonly dependents = new Map<string, Set<string>>();

  private constructor(readonly changes: ReadonlyMap<string, DocumentChange>) {}

  static async of(stored: StoredDocuments, changes: readonly DocumentChange[]): Promise<DocumentGraph> {
    const graph = new DocumentGraph(new Map(changes.map((change) => [change.name, change])));
    for (const { name, desired } of changes) for (const layer of desired?.layers ?? []) graph.link(layer, name);
    const layers = changes.flatMap(({ desired }) => desired?.layers ?? []).filter((each) => stored.mayRead(each));
    for (let next = new Set([...graph.changes.keys(), ...layers]); next.size > 0; ) {
      await stored.preloadSources(await concurrently(next, (name) => stored.head(name)));
      const found = await concurrently(next, (name) => graph.load(stored, name));
      next = new Set(found.flat().filter((name) => !graph.heads.has(name)));
    }
    return graph;
  }

  current(name: string): ConfigDocument | undefined {
    return this.heads.get(name);
  }

  /** Returns the layers that a document will have. */
  layersAfter(name: string): readonly string[] {
    const change = this.changes.get(name);
    return change ? (change.desired?.layers ?? []) : layersOf(this.heads.get(name));
  }

  /**
   * Returns the documents, followed by all that use them as a layer, directly or not.
   * @param when by default, both before and after the plan
   */
  withDependents(names: Iterable<string>, when?: 'after'): Set<string> {
    const found = new Set(names);
    for (const name of found)
      for (const dependent of this.dependents.get(name) ?? [])
        if (!when || this.layersAfter(dependent).includes(name)) found.add(dependent);
    return found;
  }

  /** Groups the changes that affect a common document. Different groups can be published in any order. */
  groups(): DocumentChange[][] {
    const parents = new Map<string, string>();
    const rootOf = (name: string): string => {
      let root = name;
      for (let next = parents.get(root); next !== undefined; next = parents.get(root)) root = next;
      if (root !== name) parents.set(name, root);
      return root;
    };
    for (const name of this.changes.keys())
      for (const each of this.withDependents([name]))
        if (rootOf(each) !== rootOf(name)) parents.set(rootOf(each), rootOf(name));
    return [...groupBy(this.changes.values(), ({ name }) => rootOf(name)).values()];
  }

  private link(layer: string, dependent: string): void {
    this.dependents.set(layer, (this.dependents.get(layer) ?? new Set<string>()).add(dependent));
  }

  /** Returns the document's current dependents. */
  private async load(stored: StoredDocuments, name: string): Promise<readonly string[]> {
    const head = await stored.head(name);
    this.heads.set(name, head);
    const dependents = head ? (await stored.source(head)).dependents : [];
    for (const dependent of dependents) this.link(name, dependent);
    return dependents;
  }
}
