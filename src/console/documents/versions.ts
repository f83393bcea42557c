import type { DocumentSummary } from '../../api/documents.js';
import { ApiError, api } from '../data/api.js';
import type { StreamEvent } from '../data/stream-messages.js';
import { type Live, useLive } from '../data/use-live.js';
import { bytesOf } from '../text/bytes.js';
import { type Content, contentOf, noContent } from './content.js';
import { type DocumentName, fullName } from './names.js';

export interface Version extends DocumentSummary {
  readonly content: Content;
}

export interface Versions {
  /** Newest first. */
  readonly kept: readonly DocumentSummary[];
  /** Undefined: there has never been such a document. */
  readonly newest: Version | undefined;
}

export function useVersions(name: DocumentName): Live<Versions> {
  const read = async (): Promise<Versions> => {
    const kept = await readHistory(name);
    const [newest] = kept;
    if (live.data && live.data.newest?.revision === newest?.revision) return live.data;
    return { kept, newest: newest && (await readVersion(newest)) };
  };
  const live: Live<Versions> = useLive(read, [fullName(name)], (event) => changesDocument(event, name));
  return live;
}

export function changesDocument(event: StreamEvent, name: DocumentName): boolean {
  return event.name === 'changes' && event.data.documents.some((each) => fullName(each) === fullName(name));
}

export async function readVersion(summary: DocumentSummary): Promise<Version> {
  const { namespace, key, version, deleted } = summary;
  if (deleted) return { ...summary, content: noContent };
  const { value } = await api('GET /documents/{namespace}/{key...}', { namespace, key, version, stale: true });
  return { ...summary, content: contentOf(bytesOf(value)) };
}

export function exists(version: DocumentSummary | undefined): boolean {
  return version?.deleted === false;
}

/** The `ifVersion` of a write that follows this version and no other. */
export function conditionOf(version: DocumentSummary | undefined): number {
  return version && exists(version) ? version.version : 0;
}

async function readHistory(name: DocumentName): Promise<DocumentSummary[]> {
  try {
    return (await api('GET /history/{namespace}/{key...}', { ...name, stale: true })).versions;
  } catch (thrown) {
    if (ApiError.of(thrown).reason === 'CONFIG_NOT_FOUND') return [];
    throw thrown;
  }
}
