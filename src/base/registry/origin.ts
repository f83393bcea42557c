/**
 * Remote instances: the copies that `quorate region sync` registers for the instances of another region. Every other
 * instance is local, including a Kubernetes pod.
 *
 * The state machine uses this rule too, so changing it requires a feature level (src/base/levels.ts).
 */

/** The origin kind of a remote instance. The origin's name is the region's. */
export const regionOriginKind = 'region';

/** A sync's replicas register here, as the service that is named after the origin of its instances. */
export const syncNamespace = 'quorate-sync';

/** An instance in any representation. */
export interface HasOrigin {
  readonly namespace?: string;
  readonly origin?:
    | { readonly kind: string; readonly name: string; readonly replaces?: number | undefined }
    | null
    | undefined;
}

/** A sync's replicas have the origin of its copies, but run in this region. */
export function isRemote({ namespace, origin }: HasOrigin): boolean {
  return origin?.kind === regionOriginKind && namespace !== syncNamespace;
}
