/** How a copy between namespaces treats layered documents. See docs/guides/promotion.md. */
export const layerModes = ['keep', 'copy', 'flatten'] as const;
export type LayerMode = (typeof layerModes)[number];
