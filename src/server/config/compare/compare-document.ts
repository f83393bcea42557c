/** Compares the documents that two namespaces hold under one key. */

import { asBuffer } from '../../../base/bytes.js';
import { type ComparableDocument, differencesBetween } from '../../../base/documents/document-differences.js';
import { sourceSecretsIn } from '../../../base/promotion/rules.js';
import { type DocumentName, fullName } from '../../../core/model/config-keys.js';
import { isSecret } from '../../../core/model/secret.js';
import type { ComparedDocument, ComparedProperty, ComparedVersion } from '../../../wire/proto/plain-comparison.js';
import { type Comparable, copiedPart, type Direction, movedLayers } from './copied-content.js';

/** Looks up what the two versions do not tell: in a member's state, or in what the CLI has read from two clusters. */
export interface Inspector<Version> {
  /** Returns a digest of each value (see ComparableDocument), or none if the values cannot be compared. */
  digestsOf(from: Version, to: Version): readonly (string | undefined)[];
  isLayer(version: Version): boolean;
  openReleaseOf(version: Version): number | undefined;
  /** Returns why the document cannot be copied or deleted, or undefined if it can. */
  obstacle(key: string, from: Version | undefined, to: Version | undefined): string | undefined;
}

/** Returns undefined if the documents are identical. The caller must be allowed to read both. */
export function compareDocument<Version extends Comparable>(
  inspector: Inspector<Version>,
  direction: Direction,
  key: string,
  from: Version | undefined,
  to: Version | undefined,
): ComparedDocument | undefined {
  const outcome =
    from && to ? compareBoth(direction, from, to, inspector.digestsOf(from, to)) : onlyIn(from ? 'SOURCE' : 'TARGET');
  if (outcome.state === 'DIFFERENT' && outcome.differences.length === 0) return undefined;
  const sourceSecrets = from ? referencedSecrets(direction, from, to) : [];
  return {
    key,
    ...outcome,
    source: from && summaryOf(from, inspector.openReleaseOf(from)),
    target: to && summaryOf(to, inspector.openReleaseOf(to)),
    obstacle: inspector.obstacle(key, from, to),
    targetIsLayer: (to && inspector.isLayer(to)) || undefined,
    sourceSecrets: sourceSecrets.length > 0 ? sourceSecrets : undefined,
  };
}

/** Returns the source's secrets that the copied content references, and the target does not yet. */
function referencedSecrets(direction: Direction, from: Comparable, to: Comparable | undefined): string[] {
  if (isSecret(from)) return [];
  const copied = from.source && copiedPart(direction, from, to) !== 'value' ? from.source.own : asBuffer(from.value);
  if (!copied.includes('$secret')) return [];
  return sourceSecretsIn(copied.toString(), direction, to && !isSecret(to) ? asBuffer(to.value).toString() : '');
}

type Outcome = Pick<ComparedDocument, 'state' | 'differences' | 'upToDate'>;

function onlyIn(side: 'SOURCE' | 'TARGET'): Outcome {
  return { state: `ONLY_IN_${side}`, differences: [], upToDate: false };
}

function compareBoth(
  direction: Direction,
  from: Comparable,
  to: Comparable,
  [fromDigest, toDigest]: readonly (string | undefined)[],
): Outcome {
  const { differences, isValueKnown } = differencesBetween(
    comparable(from, fromDigest, movedLayers(direction, from)),
    comparable(to, toDigest, to.source?.layers ?? []),
  );
  const differs = (property: ComparedProperty) => differences.includes(property);
  const wouldChange = {
    // A secret stays a secret, so only a plain-text target can change in that respect.
    value: !isValueKnown || differs('value') || to.source !== undefined || (differs('secret') && isSecret(from)),
    overrides: differs('overrides'),
    layers: differs('overrides') || differs('layers'),
  }[copiedPart(direction, from, to)];
  return { state: isValueKnown ? 'DIFFERENT' : 'UNKNOWN', differences, upToDate: !wouldChange && !differs('type') };
}

function comparable(
  document: Comparable,
  digest: string | undefined,
  layers: readonly DocumentName[],
): ComparableDocument {
  const { contentType, source } = document;
  const secret = isSecret(document);
  return { digest, contentType, secret, source: source && { ...source, layers: layers.map(fullName) } };
}

function summaryOf(document: Comparable, openRelease: number | undefined): ComparedVersion {
  const { version, contentType, source } = document;
  return {
    version,
    contentType,
    secret: isSecret(document),
    layers: source?.layers.map(fullName) ?? [],
    openRelease,
  };
}
