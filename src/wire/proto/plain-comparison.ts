/** Converts a comparison of two namespaces to and from the plain objects that the client and the HTTP API use. */
import { type DocumentProperty, documentProperties } from '../../base/documents/document-differences.js';
import type { ComparedDocumentIn, ComparedVersion as ComparedVersionMessage, CompareResponse } from './gen/quorate.js';

/** The names of the protobuf enum's values, in order, starting at 1. */
const states = ['DIFFERENT', 'ONLY_IN_SOURCE', 'ONLY_IN_TARGET', 'UNKNOWN'] as const;

/** A property in which two documents differ. `layers` covers the list of layers and the merge rules. */
export type ComparedProperty = DocumentProperty;

/** The stable version of a document on one side of a comparison. */
export interface ComparedVersion {
  readonly version: number;
  readonly contentType: string;
  readonly secret: boolean;
  /** The layers as `namespace/key`, lowest precedence first. */
  readonly layers: string[];
  /** The ID of the document's open canary release. */
  readonly openRelease?: number | undefined;
}

/** A key whose documents are not known to be identical in two namespaces. */
export interface ComparedDocument {
  readonly key: string;
  /** UNKNOWN means that one of the values is a secret that the caller may not read or that cannot be decrypted. */
  readonly state: (typeof states)[number];
  readonly source?: ComparedVersion | undefined;
  readonly target?: ComparedVersion | undefined;
  readonly differences: ComparedProperty[];
  /** True if a copy would change nothing, as when the difference comes from layers that the target keeps. */
  readonly upToDate: boolean;
  /** Why the caller cannot copy the document, or delete it if it is only in the target. */
  readonly obstacle?: string | undefined;
  /** True if other documents use the target document as a layer. */
  readonly targetIsLayer?: boolean | undefined;
  /** Up to 20 secrets of the source namespace to which a copy would add a `$secret` reference. */
  readonly sourceSecrets?: string[] | undefined;
}

/** The differences between two namespaces at one revision. */
export interface Comparison {
  readonly revision: number;
  /** In key order. */
  readonly documents: ComparedDocument[];
  /** The number of identical documents. */
  readonly identical: number;
  /** True if the caller's permissions do not cover all keys in both namespaces. Other keys were not compared. */
  readonly restricted: boolean;
}

export function comparedMessage(document: ComparedDocument): ComparedDocumentIn {
  return { ...document, state: (states.indexOf(document.state) + 1) as ComparedDocumentIn['state'] };
}

export function plainComparison(page: CompareResponse): Comparison & { readonly nextPageToken: string | undefined } {
  return {
    revision: page.header?.revision ?? 0,
    documents: page.documents.map((document) => ({
      key: document.key,
      state: states[document.state - 1] ?? 'UNKNOWN',
      source: plainVersion(document.source),
      target: plainVersion(document.target),
      differences: documentProperties.filter((each) => document.differences.includes(each)),
      upToDate: document.upToDate,
      obstacle: document.obstacle || undefined,
      targetIsLayer: document.targetIsLayer || undefined,
      sourceSecrets: document.sourceSecrets.length > 0 ? document.sourceSecrets : undefined,
    })),
    identical: page.identical,
    restricted: page.restricted,
    nextPageToken: page.nextPageToken || undefined,
  };
}

function plainVersion(message: ComparedVersionMessage | null): ComparedVersion | undefined {
  if (!message) return undefined;
  const { version, contentType, secret, layers, openRelease } = message;
  return { version, contentType, secret, layers, openRelease: openRelease || undefined };
}
