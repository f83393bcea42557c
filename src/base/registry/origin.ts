/**
 * Remote instances: the copies that `quorate region sync` registers for the instances of another region. Every other
 * instance is local, including a Kubernetes pod.
 *
 * The state machine uses this rule too, so changing it requires a feature level (src/base/levels.ts).
 */

/** The origin kind of a remote instance. The origin's name is the region's. */
export const regionOriginKind = 'region';

/** An instance in any representation. */
export interface HasOrigin {
  readonly origin?:
    | { readonly kind: string; readonly name: string; readonly replaces?: number | undefined }
    | null
    | undefined;
}

export function isRemote({ origin }: HasOrigin): boolean {
  return origin?.kind === regionOriginKind;
}
