/**
 * Reads a Nacos export: `group/dataId` entries, with types and descriptions in `.metadata.yml`. The older `.meta.yml`
 * contains only app names.
 */

import { parse } from 'yaml';
import * as z from 'zod';
import { contentTypeOfFormat } from '../../../base/documents/content-type.js';
import { type Exported, type Gap, textOf, unreadable } from './exported.js';
import type { Files } from './zip.js';

/** YAML's failsafe schema reads Java's null as the string "null". */
const optionalText = z
  .string()
  .optional()
  .transform((text) => (text === 'null' ? undefined : text || undefined));
const Entry = z.object({
  group: z.string(),
  dataId: z.string(),
  type: optionalText,
  desc: optionalText,
  appName: optionalText,
  configTags: optionalText,
});
const Metadata = z.object({ metadata: z.array(Entry) });

export function nacosDocuments(files: Files, namespace: string, encoding: string | undefined): Exported[] {
  const metadata = metadataIn(files, encoding);
  const documents = [...files].flatMap(([path, value]): Exported | [] => {
    const [dataId = '', group, ...above] = path.split('/').reverse();
    if (dataId === '.metadata.yml' || dataId === '.meta.yml') return [];
    // Allow one extra directory level, which results from unzipping and zipping again.
    if (!group || above.length > 1) throw unreadable(path, 'is not named group/dataId: is this a Nacos export?');
    const { type = '', desc, appName, configTags } = metadata.get(`${group}/${dataId}`) ?? {};
    const dropped = [appName && `app name ${appName}`, configTags && `tags ${configTags}`].filter(Boolean);
    return {
      path,
      name: nameOf(namespace, group, dataId),
      value,
      // Nacos also reports the type "text" if none was chosen.
      contentType: contentTypeOfFormat(type) ?? contentTypeOfFormat(dataId) ?? 'text/plain',
      // Nacos stores `cipher-` entries encrypted, but exports them in plain text.
      secret: dataId.startsWith('cipher-'),
      description: desc,
      note: dropped.length > 0 ? `not imported: ${dropped.join(', ')}` : undefined,
    };
  });
  if (documents.length === 0) return [];
  const present = new Set(documents.map(({ path }) => path.split('/').slice(-2).join('/')));
  for (const [path, { group, dataId }] of metadata) {
    if (present.has(path)) continue;
    const note = 'listed in the metadata, but missing from the archive';
    documents.push({ path, name: nameOf(namespace, group, dataId), value: undefined, contentType: '', note });
  }
  return documents;
}

export function nacosGaps(documents: readonly Exported[]): Gap[] {
  return documents.flatMap(({ name, value }) => (value ? [] : { name, missing: 'listed in the metadata' }));
}

function nameOf(namespace: string, group: string, dataId: string): string {
  return `${namespace}/${group === 'DEFAULT_GROUP' ? '' : `${group}/`}${dataId}`;
}

function metadataIn(files: Files, encoding: string | undefined): ReadonlyMap<string, z.output<typeof Entry>> {
  const found = [...files].find(([path]) => path.split('/').at(-1) === '.metadata.yml');
  if (!found) return new Map();
  const text = textOf(...found, encoding);
  try {
    // The failsafe schema reads every scalar as a string, which matters because a dataId may look like a number.
    const { metadata } = Metadata.parse(parse(text, { schema: 'failsafe', logLevel: 'error' }));
    return new Map(metadata.map((entry) => [`${entry.group}/${entry.dataId}`, entry]));
  } catch {
    throw unreadable(found[0], "is not a list of group, dataId and type in Nacos's format");
  }
}
