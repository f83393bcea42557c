/** Layers in the messages of ConfigService. */
import { limits } from '../../../base/limits.js';
import type { WishedContent } from '../../../config/wish.js';
import { type DocumentName, splitNamespace } from '../../../model/config-keys.js';
import { checkAtMost, checkConfigKey, checkNamespace, invalidField, shown } from '../../../model/validate.js';
import { parts } from '../../../proto/config-rules.js';

/** @param at is put before the names of fields in errors */
export function layeringOf(
  { part, layers }: { readonly part: number; readonly layers: readonly string[] },
  at: string,
): Pick<WishedContent, 'part' | 'layers'> | undefined {
  if (part === 0 && layers.length === 0) return undefined;
  if (part < 0 || part > parts.whole) throw invalidField(`${at}part`, `${part} must be OWN or WHOLE`);
  if (layers.length === 0) return { part: part === parts.own ? 'own' : 'whole' };
  const field = `${at}layers`;
  if (part === parts.whole) throw invalidField(field, 'must be empty where the value is the whole document');
  checkAtMost(field, layers.length, 'entries', limits.layersPerDocument);
  const twice = layers.find((layer, i) => layers.indexOf(layer) !== i);
  if (twice !== undefined) throw invalidField(field, `names ${shown(twice)} more than once`);
  return { part: 'own', layers: layers.map((layer, i) => layerOf(layer, `${field}[${i}]`)) };
}

function layerOf(text: string, field: string): DocumentName {
  const name = splitNamespace(text);
  if (!name) throw invalidField(field, `${shown(text)} must be namespace/key`);
  checkNamespace(name.namespace, field);
  checkConfigKey(name.key, field);
  return name;
}
