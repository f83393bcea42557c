/**
 * The documents' current content types. A put that states no type needs the previous version's, and would otherwise
 * read that version's history record from storage.
 */
import { type Revision, revision } from '../../../base/ids.js';
import { configKey } from '../../model/config-keys.js';
import type { KeyEntry } from '../kv/key-index.js';
import { configAt } from './config-view.js';

/** The cache is emptied when it is full, which is cheaper than tracking use. */
const maxRecent = 4_096;

export class ContentTypes {
  /** By the document's key. A new stable version rewrites that key, so an outdated type has an older revision. */
  private readonly recent = new Map<KeyEntry, { readonly revision: Revision; readonly contentType: string }>();

  constructor(private readonly parts: () => Parameters<typeof configAt>[0]) {}

  /** Returns the stable version's content type, or undefined if the document does not exist. */
  of(namespace: string, key: string): string | undefined {
    const parts = this.parts();
    const entry = parts.keys.index.get(configKey(namespace, key));
    if (!entry?.live) return undefined;
    const known = this.recent.get(entry);
    if (known?.revision === entry.modRevision) return known.contentType;
    return configAt(parts, namespace, key, revision(0))?.contentType;
  }

  /** Call this after a stable version has been written. */
  published(namespace: string, key: string, contentType: string): void {
    const entry = this.parts().keys.index.get(configKey(namespace, key));
    if (!entry) return;
    if (this.recent.size >= maxRecent && !this.recent.has(entry)) this.recent.clear();
    this.recent.set(entry, { revision: entry.modRevision, contentType });
  }
}
