/** The dependency graph between documents and their layers, as it will be after a set of changes is published. */
import { QuorateError } from '../../base/errors.js';
import { limits } from '../../base/limits.js';
import type { StateMachine } from '../../core/machine/state-machine.js';
import { type DocumentName, fullName } from '../../core/model/config-keys.js';
import type { RequestedChange } from './publish-request.js';

export class LayerGraph {
  private readonly changes: ReadonlyMap<string, RequestedChange>;
  /** The changed documents that depend on each layer, keyed by layer name. */
  private readonly changedDependents = new Map<string, DocumentName[]>();
  private readonly depths = new Map<string, number>();

  /** @throws QuorateError PART_NEEDED, LAYERS_INVALID */
  constructor(
    private readonly rules: StateMachine['rules'],
    changes: readonly RequestedChange[],
  ) {
    this.changes = new Map(changes.map((change) => [fullName(change), change]));
    for (const change of changes) {
      this.checkPart(change);
      for (const layer of this.layersOf(change).map(fullName))
        this.changedDependents.set(layer, [...(this.changedDependents.get(layer) ?? []), change]);
    }
  }

  layersOf(name: DocumentName): readonly DocumentName[] {
    const content = this.changes.get(fullName(name))?.content;
    if (content === 'delete' || (content && content.part !== 'own')) return [];
    return content?.layers ?? this.rules.layersOf(name) ?? [];
  }

  /**
   * Returns the layer nesting depth, which is 0 for a document without layers.
   * @throws QuorateError LAYER_CYCLE, LAYERS_INVALID
   */
  depthOf(document: DocumentName, trail: readonly string[] = []): number {
    const name = fullName(document);
    if (trail.includes(name)) throw cycle(name, trail.slice(trail.indexOf(name) + 1));
    const depth =
      this.depths.get(name) ??
      Math.max(0, ...this.layersOf(document).map((layer) => 1 + this.depthOf(layer, [...trail, name])));
    if (depth > limits.layerDepth)
      throw invalid(document, `would have layers nested more than ${limits.layerDepth} deep`);
    this.depths.set(name, depth);
    return depth;
  }

  /**
   * Returns the unchanged documents that must be merged again because one of their layers changes.
   * @throws QuorateError LAYER_CYCLE, LAYERS_INVALID, TOO_MANY_CHANGES
   */
  derived(): DocumentName[] {
    const changes = [...this.changes.values()];
    for (const change of changes) {
      this.depthOf(change);
      const [dependent] = change.content === 'delete' ? this.dependentsOf(change) : [];
      if (dependent)
        throw invalid(change, `is a layer of ${fullName(dependent)}; remove it from that document's layers first`);
    }
    this.checkDependentCount(changes.flatMap(({ content }) => (content === 'delete' ? [] : (content.layers ?? []))));
    const all = reachableFrom(changes, this.dependentsOf);
    if (all.length > limits.changesPerPublish)
      throw new QuorateError(
        'TOO_MANY_CHANGES',
        `publishing would change ${all.length} documents including dependents; ` +
          `the limit is ${limits.changesPerPublish}, so publish in smaller batches`,
      );
    return all.slice(changes.length);
  }

  private readonly dependentsOf = (name: DocumentName): DocumentName[] => [
    ...this.rules.dependentsOf(name).filter((each) => !this.changes.has(fullName(each))),
    ...(this.changedDependents.get(fullName(name)) ?? []),
  ];

  /**
   * Requires an explicit `part` for a layered document. Writing back the merged value by mistake would turn every
   * inherited default into an override.
   */
  private checkPart(change: RequestedChange): void {
    const { content } = change;
    if (content === 'delete') return;
    const document = fullName(change);
    if (content.part === undefined && this.rules.layersOf(change))
      throw new QuorateError(
        'PART_NEEDED',
        `${document} has layers; publish its own values (--part own), ` +
          'or replace the whole document and remove its layers (--part whole)',
        { document },
      );
    if (content.part === 'own' && this.layersOf(change).length === 0)
      throw invalid(change, 'has no layers to override; specify its layers');
  }

  /** Limits the dependents of a layer. With more, a change to the layer could never be published. */
  private checkDependentCount(layers: readonly DocumentName[]): void {
    for (const layer of reachableFrom(layers, (each) => this.layersOf(each)))
      if (reachableFrom([layer], this.dependentsOf).length > limits.changesPerPublish)
        throw invalid(layer, `would be a layer of more than ${limits.changesPerPublish - 1} documents`);
  }
}

/** Returns the starting documents followed by all documents reachable from them. */
function reachableFrom(
  first: readonly DocumentName[],
  next: (name: DocumentName) => readonly DocumentName[],
): DocumentName[] {
  const found = new Map(first.map((name) => [fullName(name), name]));
  for (const name of found.values()) for (const each of next(name)) found.set(fullName(each), each);
  return [...found.values()];
}

function cycle(document: string, between: readonly string[]): QuorateError {
  const chain = [...between, document].join(', which depends on ');
  return new QuorateError('LAYER_CYCLE', `layer cycle: ${document} depends on ${chain}; remove one of these layers`, {
    document,
  });
}

function invalid(name: DocumentName, problem: string): QuorateError {
  return new QuorateError('LAYERS_INVALID', `${fullName(name)} ${problem}`, { document: fullName(name) });
}
