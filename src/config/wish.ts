/** A publication as its caller has asked for it: before layers are merged and schemas checked. */
import type { DocumentName } from '../model/config-keys.js';
import type { ConfigChange, ConfigContent, Publication } from '../model/publication.js';

export interface WishedContent extends ConfigContent {
  /** It is sealed after the checks, and no message may quote from it. */
  readonly secret?: boolean | undefined;
  /** Of a layered document: the value is its own part, or the whole, which ends the layering. */
  readonly part?: 'own' | 'whole' | undefined;
  /** With `own`: what it builds on from now on, the lowest first. Undefined: the same as before. */
  readonly layers?: readonly DocumentName[] | undefined;
}

export interface WishedChange extends ConfigChange {
  readonly content: WishedContent | 'delete';
}

export interface Wish extends Publication {
  readonly changes: readonly WishedChange[];
}
