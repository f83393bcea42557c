/** Nacos' export: `group/dataId`, with types in `.metadata.yml`. The older `.meta.yml` has only the names of apps. */
import { parse } from 'yaml';
import * as z from 'zod';
import { contentTypeOf, type Exported, textOf, unreadable } from './exported.js';
import type { Files } from './zip.js';

const Metadata = z.object({
  metadata: z.array(z.object({ group: z.string(), dataId: z.string(), type: z.string().optional() })),
});

export function nacosDocuments(files: Files, namespace: string): Exported[] {
  const types = typesIn(files);
  return [...files].flatMap(([path, value]) => {
    const [dataId = '', group, ...above] = path.split('/').reverse();
    if (dataId === '.metadata.yml' || dataId === '.meta.yml') return [];
    // One folder more comes of unpacking and packing again.
    if (!group || above.length > 1) throw unreadable(path, 'is not named group/dataId: is this an export of Nacos?');
    return {
      path,
      name: `${namespace}/${group === 'DEFAULT_GROUP' ? '' : `${group}/`}${dataId}`,
      value,
      // "text" is also what Nacos says where nobody has chosen a type.
      contentType: contentTypeOf(types.get(`${group}/${dataId}`) ?? '') ?? contentTypeOf(dataId) ?? 'text/plain',
      // Nacos keeps these encrypted, and exports them in the open.
      secret: dataId.startsWith('cipher-'),
    };
  });
}

function typesIn(files: Files): ReadonlyMap<string, string | undefined> {
  const found = [...files].find(([path]) => path.split('/').at(-1) === '.metadata.yml');
  if (!found) return new Map();
  const text = textOf(...found);
  try {
    // All is text in the failsafe schema: a dataId may look like a number.
    const { metadata } = Metadata.parse(parse(text, { schema: 'failsafe', logLevel: 'error' }));
    return new Map(metadata.map(({ group, dataId, type }) => [`${group}/${dataId}`, type]));
  } catch {
    throw unreadable(found[0], 'is no list of group, dataId and type as Nacos writes it');
  }
}
