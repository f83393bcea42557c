/** Apollo's export: `owner/app/ENV/app+cluster+namespace.ext`, each a JSON list of items or, from older versions, the file itself. */
import * as z from 'zod';
import { contentTypeOf, type Exported, textOf, unreadable } from './exported.js';
import { propertiesText } from './properties-text.js';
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

export function apolloDocuments(files: Files): Exported[] {
  const owners = publicNamespaces(files);
  return [...files].flatMap(([path, bytes]) => (path.endsWith('.metadata') ? [] : documentOf(path, bytes, owners)));
}

/** The app that owns each. */
function publicNamespaces(files: Files): ReadonlyMap<string, string> {
  const owners = new Map<string, string>();
  for (const [path, bytes] of files) {
    const found = path.endsWith('.appnamespace.metadata') && parsed(PublicNamespace, textOf(path, bytes));
    if (found) owners.set(found.name, found.appId);
  }
  return owners;
}

function documentOf(path: string, bytes: Buffer, owners: ReadonlyMap<string, string>): Exported {
  const [last = '', environment] = path.split('/').reverse();
  const [app, cluster, file, ...rest] = last.split('+');
  if (!environment || !app || !cluster || !file || rest.length > 0)
    throw unreadable(path, 'is not named owner/app/ENV/app+cluster+namespace.ext: is this an export of Apollo?');
  const namespace = environment.toLowerCase();
  const text = contentOf(path, textOf(path, bytes));
  const name = `${namespace}/${app}/${cluster === 'default' ? '' : `${cluster}/`}${file}`;
  const document = { path, name, contentType: contentTypeOf(file) ?? 'text/plain' };
  // Each cluster has all namespaces of its app, used or not.
  if (text === '') return { ...document, value: undefined, note: 'it has no items' };
  const owner = owners.get(file.replace(/\.properties$/, '')) ?? app;
  const overrides = owner === app ? undefined : `${namespace}/${owner}/${file}`;
  return { ...document, value: Buffer.from(text), overrides };
}

function contentOf(path: string, text: string): string {
  const items = parsed(Items, text);
  if (!path.endsWith('.properties')) return items?.find(({ key }) => key === 'content')?.value ?? text;
  if (items) return propertiesText(items.sort((a, b) => a.lineNum - b.lineNum));
  if (/^\s*\[\s*\{/.test(text)) throw unreadable(path, 'is no list of items as Apollo writes it');
  return text;
}

function parsed<T>(shape: z.ZodType<T>, text: string): T | undefined {
  try {
    return shape.parse(JSON.parse(text));
  } catch {
    return undefined;
  }
}
