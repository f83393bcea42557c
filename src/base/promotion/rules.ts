/** The precautions for copying documents between environments. The CLI and the console both apply them. */
import { type LayerMode, partToCopy } from '../documents/layer-modes.js';

interface Side {
  readonly secret: boolean;
  readonly layers: readonly string[];
}

/** The parts of a compared document that the rules need. */
export interface Candidate {
  readonly key: string;
  readonly source?: Side | undefined;
  readonly target?: Side | undefined;
  readonly targetIsLayer?: boolean | undefined;
}

interface Direction {
  readonly source: string;
  readonly target: string;
  readonly layers?: LayerMode | undefined;
}

export class PromotionRules {
  /** The keys that become layers in the target, because a copied document brings its layers along. */
  private readonly futureLayers: ReadonlySet<string>;

  /** @param documents the documents that might be copied */
  constructor(
    private readonly direction: Direction,
    documents: readonly Candidate[],
  ) {
    const root = `${direction.source}/`;
    const layers = documents.flatMap((each) =>
      partToCopy(each, direction.layers) === 'layers' ? (each.source?.layers ?? []) : [],
    );
    this.futureLayers = new Set(layers.filter((name) => name.startsWith(root)).map((name) => name.slice(root.length)));
  }

  /**
   * Returns why a document is copied only if the user names it, or undefined if it can be part of a bulk selection.
   * Secrets and layers are usually meant to differ between environments.
   */
  onlyByNameReason(document: Candidate): 'layer' | 'secret' | undefined {
    const { key, source, target, targetIsLayer } = document;
    if (targetIsLayer || (target && this.futureLayers.has(key))) return 'layer';
    return source?.secret || target?.secret ? 'secret' : undefined;
  }

  /** Describes how copying the document could make the target use the source's resources. */
  warningsOf({ key, target }: Candidate): string[] {
    if (target || !this.futureLayers.has(key)) return [];
    const name = `${this.direction.target}/${key}`;
    return [`${name} is a new layer with the source's values: check that they also suit the target`];
  }
}

/** Describes each document whose copy would make the target read secrets of the source. The user must allow that. */
export function addedReferences(
  { source, target }: Direction,
  documents: readonly { readonly key: string; readonly sourceSecrets?: readonly string[] | undefined }[],
): string[] {
  return documents.flatMap(({ key, sourceSecrets = [] }) =>
    sourceSecrets.length > 0
      ? `${target}/${key} would reference secrets of ${source}: ${sourceSecrets.join(', ')}`
      : [],
  );
}

const maxReferences = 20;
const reference = /\$secret["']?\s*[:=]\s*["']?([\w.-]+)\\?\/([^\s"',}\]]{1,256})/g;

/**
 * Returns the first secrets of the source namespace that a text references, as in `{"$secret": "qa/db/password"}`.
 * It does not parse the text, so that it is cheap enough for every document of a comparison.
 * @param replaced the target's present text, whose references are left out
 */
export function sourceSecretsIn(text: string, { source, target }: Direction, replaced = ''): string[] {
  // Between two clusters, a namespace of the same name has the target's own secrets.
  return source === target ? [] : secretsReferencedIn(text, source, new Set(namesIn(replaced, source)));
}

/** Like sourceSecretsIn, for any namespace. */
export function secretsReferencedIn(text: string, source: string, ignored?: ReadonlySet<string>): string[] {
  const names = new Set<string>();
  for (const name of namesIn(text, source)) {
    if (!ignored?.has(name)) names.add(name);
    if (names.size === maxReferences) break;
  }
  return [...names];
}

function* namesIn(text: string, source: string): Generator<string> {
  for (const [, namespace, key = ''] of text.matchAll(reference))
    if (namespace === source) yield `${source}/${key.replaceAll('\\/', '/')}`;
}
