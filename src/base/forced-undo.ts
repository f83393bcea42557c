/** Names the safeguards that forcing these steps skips, as the end of a sentence. Returns '' if there are none. */
export function forcedSafeguards(steps: readonly { readonly kind: string }[]): string {
  const has = (kind: string) => steps.some((step) => step.kind === kind);
  const skipped = [
    ...(has('settings') ? ['the trial of changed health checks'] : []),
    ...(has('status') ? ["the service's minimum of usable instances"] : []),
  ];
  return skipped.length > 0 ? ` (which also skips ${skipped.join(' and ')})` : '';
}
