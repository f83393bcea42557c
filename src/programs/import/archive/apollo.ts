/**
 * Reads an Apollo export. Each `owner/app/ENV/app+cluster+namespace.ext` entry is a JSON list of items or, in older
 * versions, the file itself.
 */

import * as z from 'zod';
import { contentTypeOfFormat } from '../../../base/documents/content-type.js';
import { propertiesText } from '../../../base/formats/properties-text.js';
import { decodeTextFile } from '../../../base/system/text-file.js';
import { declaringUtf8 } from '../../../terminal/files/saved-text.js';
import { type Exported, textOf, unreadable } from './exported.js';
import type { Files } from './zip.js';

const Items = z.array(
  z.object({
    namespaceId: z.number(),
    lineNum: z.number(),
    key: z.string().default(''),
    value: z.string().default(''),
    comment: z.string().default(''),
  }),
);
const PublicNamespace = z.object({ name: z.string(), appId: z.string(), isPublic: z.literal(true) });

/** @param isSkipped tells by its name whether a document is skipped. Its entry is then not read, so it may be invalid. */
export function apolloDocuments(
  files: Files,
  encoding: string | undefined,
  isSkipped: (name: string) => boolean,
): Exported[] {
  const owners = publicNamespaces(files);
  return [...files].flatMap(([path, bytes]): Exported | [] => {
    if (path.endsWith('.metadata')) return [];
    const document = documentAt(path, owners);
    if (isSkipped(document.name)) return document;
    const text = contentOf(path, textOf(path, bytes, encoding), document.associated !== undefined);
    // Apollo exports every namespace of an app for each cluster, even if it is unused.
    if (text === '') return { ...document, note: 'it has no items' };
    return { ...document, value: Buffer.from(declaringUtf8(text)) };
  });
}

/** Returns the entries for `apollo.publicNamespaces` in cluster.yml. */
export function publicNamespaceSetting(files: Files): string[] {
  return [...publicNamespaces(files)].map(([name, owner]) => `${owner}/${name}`).sort();
}

/** Maps each public namespace to the app that owns it. */
function publicNamespaces(files: Files): ReadonlyMap<string, string> {
  const owners = new Map<string, string>();
  for (const [path, bytes] of files) {
    const found = path.endsWith('.appnamespace.metadata') && parsed(PublicNamespace, metadataText(bytes));
    if (found) owners.set(found.name, found.appId);
  }
  return owners;
}

/** Only ASCII names are needed, so a comment in another encoding is dropped. In GBK, a second byte may be a backslash. */
function metadataText(bytes: Uint8Array): string {
  const { text, problem } = decodeTextFile(bytes);
  return problem === undefined
    ? text
    : Buffer.from(bytes)
        .toString('latin1')
        .replace(/[\x80-\xff][^"]?/g, '');
}

/** Returns the document of an entry, without its value. */
function documentAt(path: string, owners: ReadonlyMap<string, string>): Exported {
  const [last = '', environment] = path.split('/').reverse();
  const [app, cluster, file, ...rest] = last.split('+');
  if (!environment || !app || !cluster || !file || rest.length > 0)
    throw unreadable(path, 'is not named owner/app/ENV/app+cluster+namespace.ext: is this an Apollo export?');
  const namespace = environment.toLowerCase();
  const owner = owners.get(file.replace(/\.properties$/, '')) ?? app;
  // Apollo overrides a public namespace item by item. Only properties have an item per key; other formats have one per
  // file.
  const associated =
    owner === app ? undefined : { name: `${namespace}/${owner}/${file}`, byKey: file.endsWith('.properties') };
  const name = `${namespace}/${app}/${cluster === 'default' ? '' : `${cluster}/`}${file}`;
  return { path, name, associated, contentType: contentTypeOfFormat(file) ?? 'text/plain', value: undefined };
}

function contentOf(path: string, text: string, isAssociated: boolean): string {
  const items = parsed(Items, text);
  // In an older export, `[]` may be the content of a JSON file.
  if (items?.length === 0 && (isAssociated || !path.endsWith('.json'))) return '';
  if (!path.endsWith('.properties')) return items?.find(({ key }) => key === 'content')?.value ?? text;
  if (items) return propertiesText(items.sort((a, b) => a.lineNum - b.lineNum));
  if (/^\s*\[\s*\{/.test(text)) throw unreadable(path, "is not a list of items in Apollo's format");
  return text;
}

function parsed<T>(shape: z.ZodType<T>, text: string): T | undefined {
  try {
    return shape.parse(JSON.parse(text));
  } catch {
    return undefined;
  }
}
