import type { ConfigDocument } from '../../client/config/document.js';
import type { Session } from '../session.js';

/** Returns the editable content of a document. For a layered document, that is its own values. */
export async function editableContent(
  document: ConfigDocument | undefined,
  { client }: Session,
): Promise<Uint8Array | undefined> {
  if (!document?.layers) return document?.value;
  return Buffer.from((await client.config.source(document, { version: document.version })).own);
}
