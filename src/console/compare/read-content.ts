import type { ComparedDocument } from '../../wire/http/compare.js';
import { api } from '../data/api.js';
import { type Content, contentOf, noContent } from '../documents/content.js';
import type { DocumentName } from '../documents/names.js';
import { contentOfDocument } from '../documents/versions.js';
import { bytesOf } from '../text/bytes.js';

/** Reads the version that was compared: its value, or on request its own values if it has layers. */
export async function readContent(
  name: DocumentName,
  stored: ComparedDocument['source'],
  ownValues: boolean,
): Promise<Content> {
  if (!stored) return noContent;
  const asked = { ...name, version: stored.version, stale: true };
  if (!ownValues || stored.layers.length === 0)
    return contentOfDocument(await api('GET /documents/{namespace}/{key...}', asked));
  return contentOf(bytesOf({ text: (await api('GET /source/{namespace}/{key...}', asked)).own }));
}
