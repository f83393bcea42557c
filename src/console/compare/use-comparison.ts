import type { LayerMode } from '../../base/documents/layer-modes.js';
import type { ComparedDocument } from '../../wire/http/compare.js';
import { api } from '../data/api.js';
import { changesNamespace } from '../data/in-progress.js';
import { readPages } from '../data/pages.js';
import type { StreamEvent } from '../data/stream-messages.js';
import { type Live, useLive } from '../data/use-live.js';

export interface Direction {
  readonly source: string;
  readonly target: string;
  readonly layers: LayerMode | undefined;
}

export interface ComparedNamespaces {
  readonly documents: readonly ComparedDocument[];
  readonly identical: number;
  readonly restricted: boolean;
}

export function useComparison(direction: Direction): Live<ComparedNamespaces> {
  const read = async (): Promise<ComparedNamespaces> => {
    const pages = await readPages((pageToken) =>
      api('GET /compare/{source}/{target}', { ...direction, pageToken, limit: 1000, stale: true }),
    );
    return {
      documents: pages.flatMap(({ documents }) => documents),
      identical: pages.reduce((sum, { identical }) => sum + identical, 0),
      restricted: pages.some(({ restricted }) => restricted),
    };
  };
  return useLive(read, Object.values(direction), (event) => changesEither(event, direction), { backsOff: true });
}

export function changesEither(event: StreamEvent, { source, target }: Direction): boolean {
  if (changesNamespace(event, source) || changesNamespace(event, target)) return true;
  return event.name === 'changes' && event.data.documents.some(({ namespace }) => [source, target].includes(namespace));
}

/** Includes the versions, so that a document that changes after it was selected has to be selected again. */
export function identityOf({ key, source, target }: ComparedDocument): string {
  return `${key} ${source?.version} ${target?.version}`;
}

export function hasSecret({ source, target }: ComparedDocument): boolean {
  return Boolean(source?.secret || target?.secret);
}

export function hasLayers({ source, target }: ComparedDocument): boolean {
  return Boolean(source?.layers.length || target?.layers.length);
}

/** Returns why a document cannot be selected, or undefined if it can. */
export function notCopiedReason(document: ComparedDocument): string | undefined {
  if (document.obstacle) return `Cannot be ${document.source ? 'copied' : 'deleted'}: ${document.obstacle}.`;
  if (!document.upToDate) return undefined;
  return `A copy would change nothing: ${hasLayers(document) ? 'the difference is in the layers' : 'a secret stays a secret'}.`;
}
