/** How a copy between namespaces treats layered documents. See docs/guides/promotion.md. */
export const layerModes = ['keep', 'copy', 'flatten'] as const;
export type LayerMode = (typeof layerModes)[number];

/** The parts of a document that a copy writes: its whole value, its own values, or its own values and layers. */
export type CopiedPart = 'value' | 'overrides' | 'layers';

/** A side is undefined if its document does not exist. */
interface Sides {
  readonly source?: { readonly layers: readonly unknown[] } | undefined;
  readonly target?: { readonly layers: readonly unknown[] } | undefined;
}

export function partToCopy({ source, target }: Sides, mode: LayerMode = 'keep'): CopiedPart {
  if (!source?.layers.length || mode === 'flatten') return 'value';
  if (!target || mode === 'copy') return 'layers';
  // Layers often hold what is specific to an environment, so they are replaced only on request.
  return target.layers.length > 0 ? 'overrides' : 'value';
}
