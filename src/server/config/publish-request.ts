/** Changes as the client requested them, before layers are merged and schemas checked. */

import { hash } from 'node:crypto';
import { QuorateError } from '../../base/errors.js';
import { since } from '../../base/levels.js';
import { limits } from '../../base/limits.js';
import type { MergeRules } from '../../base/merge-rules.js';
import type { DocumentName } from '../../core/model/config-keys.js';
import type { ConfigChange, ConfigContent, Publication } from '../../core/model/publication.js';

export interface RequestedContent extends ConfigContent {
  /** It is sealed after the checks, and no message may quote from it. */
  readonly secret?: boolean | undefined;
  /** Of a layered document: the value is its own part, or the whole, which ends the layering. */
  readonly part?: 'own' | 'whole' | undefined;
  /** With `own`: what it builds on from now on, the lowest first. Undefined: the same as before. */
  readonly layers?: readonly DocumentName[] | undefined;
  /** With `own`: the merge rules from now on. Undefined keeps them, or takes those of the namespace for the first layers. */
  readonly merge?: MergeRules | undefined;
}

export interface RequestedChange extends ConfigChange {
  readonly content: RequestedContent | 'delete';
}

export interface PublishRequest extends Publication {
  readonly changes: readonly RequestedChange[];
}

/** Turns stored content into a new request. A layered document's own part is merged with its layers as they are now. */
export function asRequested({ value, contentType, sha256, source }: ConfigContent): RequestedContent {
  if (!source) return { value, contentType, sha256, part: 'whole' };
  const own = Buffer.from(source.own);
  return {
    value: own,
    contentType,
    sha256: hash('sha256', own),
    part: 'own',
    layers: source.layers,
    merge: source.merge ?? 'patch',
  };
}

/** The feature level that merging needs. An older member would merge the dependents of a layer under the wrong rules. */
export function levelToMerge(changes: readonly RequestedChange[]): number {
  const usesSpring = changes.some(({ content }) => content !== 'delete' && content.merge === 'spring');
  return usesSpring ? since.springMerge : since.layers;
}

/** What protobuf adds to the texts and bytes of one change in a command, at most. */
const changeOverheadBytes = 160;

/** All of a publication travels and is stored as one command. */
export function checkSize(changes: readonly ConfigChange[]): void {
  let bytes = limits.commentLength * 3 + limits.labelLength * 3;
  for (const { namespace, key, content } of changes) {
    bytes += changeOverheadBytes + namespace.length + key.length;
    if (content === 'delete') continue;
    bytes += content.value.length + content.contentType.length * 3;
    if (content.source) bytes += Buffer.byteLength(JSON.stringify(content.source));
  }
  const advice = changes.at(-1)?.derived ? 'that counts the documents which build on them' : 'publish in parts';
  if (bytes > limits.commandBytes)
    throw new QuorateError(
      'REQUEST_TOO_LARGE',
      `changes of about ${bytes} bytes in all must have at most ${limits.commandBytes}: ${advice}`,
    );
}
