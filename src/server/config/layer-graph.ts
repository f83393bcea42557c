/** What builds on what once some changes are published. */
import { QuorateError } from '../../base/errors.js';
import { limits } from '../../base/limits.js';
import type { Machine } from '../../core/machine/machine.js';
import { type DocumentName, fullName } from '../../core/model/config-keys.js';
import type { RequestedChange } from './publish-request.js';

export class LayerGraph {
  private readonly changes: ReadonlyMap<string, RequestedChange>;
  /** The changed documents that build on a layer, by its name. */
  private readonly changedDependents = new Map<string, DocumentName[]>();
  private readonly depths = new Map<string, number>();

  /** @throws QuorateError PART_NEEDED, LAYERS_INVALID */
  constructor(
    private readonly rules: Machine['rules'],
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

  /** 0 for a document without layers. @throws QuorateError LAYER_CYCLE, LAYERS_INVALID */
  depthOf(document: DocumentName, trail: readonly string[] = []): number {
    const name = fullName(document);
    if (trail.includes(name)) throw cycle(name, trail.slice(trail.indexOf(name) + 1));
    const depth =
      this.depths.get(name) ??
      Math.max(0, ...this.layersOf(document).map((layer) => 1 + this.depthOf(layer, [...trail, name])));
    if (depth > limits.layerDepth)
      throw invalid(document, `would build on layers of layers more than ${limits.layerDepth} deep`);
    this.depths.set(name, depth);
    return depth;
  }

  /**
   * Those that are not changed themselves and must be merged anew.
   * @throws QuorateError LAYER_CYCLE, LAYERS_INVALID, TOO_MANY_CHANGES
   */
  derived(): DocumentName[] {
    const changes = [...this.changes.values()];
    for (const change of changes) {
      this.depthOf(change);
      const [user] = change.content === 'delete' ? this.dependentsOf(change) : [];
      if (user) throw invalid(change, `is a layer of ${fullName(user)}: take it out there first`);
    }
    this.checkRoom(changes.flatMap(({ content }) => (content === 'delete' ? [] : (content.layers ?? []))));
    const all = reached(changes, this.dependentsOf);
    if (all.length > limits.changesPerPublish)
      throw new QuorateError(
        'TOO_MANY_CHANGES',
        `with the documents that build on them these are ${all.length} changes, and ${limits.changesPerPublish} are the most: publish in parts`,
      );
    return all.slice(changes.length);
  }

  private readonly dependentsOf = (name: DocumentName): DocumentName[] => [
    ...this.rules.dependentsOf(name).filter((each) => !this.changes.has(fullName(each))),
    ...(this.changedDependents.get(fullName(name)) ?? []),
  ];

  /** Who writes back what they have read would freeze every default. */
  private checkPart(change: RequestedChange): void {
    const { content } = change;
    if (content === 'delete') return;
    const document = fullName(change);
    if (content.part === undefined && this.rules.layersOf(change))
      throw new QuorateError(
        'PART_NEEDED',
        `${document} has layers: publish its own part (--part own), or end the layering (--part whole)`,
        { document },
      );
    if (content.part === 'own' && this.layersOf(change).length === 0)
      throw invalid(change, 'has no layers, and so no own part: name its layers');
  }

  /** A layer with more dependents could never be published again. */
  private checkRoom(layers: readonly DocumentName[]): void {
    for (const layer of reached(layers, (each) => this.layersOf(each)))
      if (reached([layer], this.dependentsOf).length > limits.changesPerPublish)
        throw invalid(layer, `would be a layer of more than ${limits.changesPerPublish - 1} documents`);
  }
}

/** The first ones, and then all that they lead to. */
function reached(
  first: readonly DocumentName[],
  next: (name: DocumentName) => readonly DocumentName[],
): DocumentName[] {
  const found = new Map(first.map((name) => [fullName(name), name]));
  for (const name of found.values()) for (const each of next(name)) found.set(fullName(each), each);
  return [...found.values()];
}

function cycle(document: string, between: readonly string[]): QuorateError {
  const circle = [...between, document].join(', which builds on ');
  return new QuorateError('LAYER_CYCLE', `${document} builds on ${circle}: take one of them out`, { document });
}

function invalid(name: DocumentName, problem: string): QuorateError {
  return new QuorateError('LAYERS_INVALID', `${fullName(name)} ${problem}`, { document: fullName(name) });
}
