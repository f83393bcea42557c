/** An evacuation drains local instances with a status override, which its reason tells from an operator's. */

/** Stored in replicated state, so it must stay byte for byte. */
const prefix = 'evacuated to region ';

export function evacuationReason(region: string): string {
  return prefix + region;
}

export function isEvacuationOverride(override: { readonly reason: string } | null | undefined): boolean {
  return override?.reason.startsWith(prefix) ?? false;
}
