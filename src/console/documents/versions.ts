import type { Document, DocumentSummary } from '../../wire/http/documents.js';
import { ApiError, api } from '../data/api.js';
import { changesNamespace } from '../data/in-progress.js';
import type { StreamEvent } from '../data/stream-messages.js';
import { type Live, useLive } from '../data/use-live.js';
import { bytesOf } from '../text/bytes.js';
import { type Content, contentOf, noContent, secretContent } from './content.js';
import { type DocumentName, fullName } from './names.js';

export interface Version extends DocumentSummary {
  readonly content: Content;
  /** If the document is layered on others, the values that it overrides. */
  readonly own?: Content;
}

export interface Versions {
  /** The retained versions, newest first. */
  readonly kept: readonly DocumentSummary[];
  /** The latest stable version, or undefined if there never was one. */
  readonly newest: Version | undefined;
  /** The next version number. Releases use up numbers, and a restore or a purge skips some. */
  readonly next: number;
}

export function useVersions(name: DocumentName): Live<Versions> {
  const read = async (): Promise<Versions> => {
    const { kept, next } = await readHistory(name);
    const stable = kept.find(isStable);
    const known = live.data?.newest;
    const newest = known?.revision === stable?.revision ? known : stable && (await readVersion(stable));
    return { kept, newest, next };
  };
  const live: Live<Versions> = useLive(read, [fullName(name)], (event) => changesDocument(event, name));
  return live;
}

/** Returns true if the event changes the document, or might change it through a release. */
export function changesDocument(event: StreamEvent, name: DocumentName): boolean {
  if (changesNamespace(event, name.namespace)) return true;
  return event.name === 'changes' && event.data.documents.some((each) => fullName(each) === fullName(name));
}

export async function readVersion(summary: DocumentSummary): Promise<Version> {
  const { namespace, key, version, deleted } = summary;
  if (deleted) return { ...summary, content: noContent };
  const asked = { namespace, key, version, stale: true };
  const [document, source] = await Promise.all([
    api('GET /documents/{namespace}/{key...}', asked),
    summary.layers && api('GET /source/{namespace}/{key...}', asked),
  ]);
  return { ...summary, content: contentOfDocument(document), own: source && contentOf(bytesOf({ text: source.own })) };
}

export function contentOfDocument({ secret, forgotten, value }: Document): Content {
  if (forgotten) return { ...noContent, hidden: 'forgotten' };
  return secret ? secretContent : contentOf(bytesOf(value));
}

/**
 * Returns the content to show in the editor. For a layered document that is only its own values, because saving the
 * merged result would turn inherited values into own values.
 */
export function editable(version: Version | undefined): Version | undefined {
  return version?.own ? { ...version, content: version.own } : version;
}

export function isStable({ release }: DocumentSummary): boolean {
  return !release;
}

export function exists(version: DocumentSummary | undefined): boolean {
  return version?.deleted === false;
}

/** Returns the `ifVersion` for a write that must directly follow this version. */
export function conditionOf(version: DocumentSummary | undefined): number {
  return version && exists(version) ? version.version : 0;
}

export async function readHistory(name: DocumentName): Promise<Omit<Versions, 'newest'>> {
  try {
    const { versions, nextVersion } = await api('GET /history/{namespace}/{key...}', { ...name, stale: true });
    return { kept: versions, next: nextVersion };
  } catch (thrown) {
    const { reason, metadata } = ApiError.of(thrown);
    if (reason === 'CONFIG_NOT_FOUND') return { kept: [], next: Number(metadata?.nextVersion ?? 1) };
    throw thrown;
  }
}
