/** Changes as the client requested them, before layers are merged and schemas checked. */

import { hash } from 'node:crypto';
import type { MergeRules } from '../../base/documents/merge-rules.js';
import { QuorateError } from '../../base/errors.js';
import { limits } from '../../base/limits.js';
import type { DocumentName } from '../../core/model/config-keys.js';
import type { ConfigChange, ConfigContent, Publication } from '../../core/model/publication.js';

export interface RequestedContent extends ConfigContent {
  /** If true, the value is encrypted after validation, and error messages must not quote it. */
  readonly secret?: boolean | undefined;
  /**
   * For a layered document: `own` means the value holds its own values; `whole` replaces the document and removes its
   * layers.
   */
  readonly part?: 'own' | 'whole' | undefined;
  /** With `own`: the new list of layers, lowest first. Undefined keeps the current layers. */
  readonly layers?: readonly DocumentName[] | undefined;
  /**
   * With `own`: the new merge rules. Undefined keeps the current rules, or uses the namespace's for a newly layered
   * document.
   */
  readonly merge?: MergeRules | undefined;
  /** With `own`: true if the own values come from a stored version or proposal, so this request did not write them. */
  readonly isStored?: boolean | undefined;
}

export interface RequestedChange extends ConfigChange {
  readonly content: RequestedContent | 'delete';
}

export interface PublishRequest extends Publication {
  readonly changes: readonly RequestedChange[];
}

/**
 * Converts stored content back to a request. A layered document's own values will be merged with its layers' current
 * versions.
 */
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
    isStored: true,
  };
}

/** Upper bound on the protobuf overhead of one change in a command. */
const changeOverheadBytes = 160;

/** Enforces the command size limit: a publication is replicated and stored as a single command. */
export function checkSize(changes: readonly ConfigChange[]): void {
  let bytes = limits.commentLength * 3 + limits.labelLength * 3;
  for (const { namespace, key, content } of changes) {
    bytes += changeOverheadBytes + namespace.length + key.length;
    if (content === 'delete') continue;
    bytes += content.value.length + content.contentType.length * 3;
    if (content.source) bytes += Buffer.byteLength(JSON.stringify(content.source));
  }
  const advice = changes.at(-1)?.derived
    ? 'this includes the documents that depend on the changed layers'
    : 'publish in smaller batches';
  if (bytes > limits.commandBytes)
    throw new QuorateError(
      'REQUEST_TOO_LARGE',
      `changes total about ${bytes} bytes; the limit is ${limits.commandBytes} (${advice})`,
    );
}
