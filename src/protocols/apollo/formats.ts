/** Converts documents to the bodies of Apollo's responses. */
import { hash } from 'node:crypto';
import { contentTypeFor } from '../../base/content-type.js';
import { QuorateError } from '../../base/errors.js';
import { readProperties } from '../../base/formats/assignments.js';
import { propertiesText } from '../../base/formats/properties-text.js';
import { RecentMap } from '../../base/recent-map.js';
import { decodeTextFile } from '../../base/text-file.js';
import { type ConfigVersion, fullName } from '../../core/model/config-keys.js';
import type { Keyring } from '../../server/secrets/keyring.js';

/** The documents that make up a namespace: the app's own, the public one, or both in that order. */
export type Sources = readonly [ConfigVersion, ...ConfigVersion[]];

export type Format = 'json' | 'properties' | 'raw';

/** A change makes all of a document's clients fetch it at once, so a few recent bodies are enough. */
const cachedBodies = 16;

/** Starts with the version numbers, for people who read a client's log. */
export function releaseKeyOf(sources: Sources): string {
  const content = JSON.stringify(sources.map((source) => [fullName(source), source.sha256]));
  return `${sources.map(({ version }) => `v${version}`).join('-')}-${hash('sha256', content).slice(0, 32)}`;
}

export function mediaTypeOf(format: Format, [source]: Sources): string {
  if (format === 'json') return 'application/json';
  return (format === 'raw' && !isProperties(source) && contentTypeFor(source.key)) || 'text/plain';
}

export class Contents {
  private readonly bodies = new RecentMap<string, Buffer>(cachedBodies);

  constructor(private readonly keyring: Keyring) {}

  /**
   * Check the caller's permissions first.
   * @throws QuorateError INVALID_FIELD, MASTER_KEY_MISSING, SECRET_DAMAGED
   */
  body(format: Format, sources: Sources): Buffer {
    const name = `${format} ${releaseKeyOf(sources)}`;
    const body = this.bodies.get(name) ?? Buffer.from(this.render(format, sources));
    this.bodies.set(name, body);
    return body;
  }

  private render(format: Format, sources: Sources): string {
    if (format === 'raw' && !isProperties(sources[0])) return this.textOf(sources[0]);
    const items = [...new Map(sources.toReversed().flatMap((source) => this.itemsOf(source)))];
    if (format !== 'json') return propertiesText(items.map(([key, value]) => ({ key, value, comment: '' })));
    // An object would move numeric keys to the front, and clients can be set to keep the order.
    return `{${items.map(([key, value]) => `${JSON.stringify(key)}:${JSON.stringify(value)}`).join()}}`;
  }

  private itemsOf(source: ConfigVersion): (readonly [string, string])[] {
    const text = this.textOf(source);
    if (!isProperties(source)) return [['content', text]];
    return readProperties(text).flatMap((section) => section.map(({ key, value }) => [key, value] as const));
  }

  private textOf(source: ConfigVersion): string {
    const { text, problem } = decodeTextFile(this.keyring.open(source));
    if (problem) throw new QuorateError('INVALID_FIELD', `document ${fullName(source)} ${problem}`);
    return text;
  }
}

function isProperties({ key }: ConfigVersion): boolean {
  return /\.properties$/i.test(key);
}
