/** The names that exported documents get here. */
import { escapeNacosName } from '../../../core/model/nacos-names.js';
import { checkConfigKey, checkConfigValue, checkNamespace } from '../../../core/model/validate.js';
import type { Exported } from './exported.js';

export type Rename = readonly [from: string, to: string];

/** A `^` ties the text to the beginning. */
export function renamed(name: string, renames: readonly Rename[]): string {
  return renames.reduce((before, [from, to]) => {
    if (!from.startsWith('^')) return before.split(from).join(to);
    return before.startsWith(from.slice(1)) ? to + before.slice(from.length - 1) : before;
  }, name);
}

/** Escapes the group and data id in a name from Nacos. */
export function escapedName(name: string): string {
  return name.replace(/(?<=\/)[^/]+/g, escapeNacosName);
}

/** @param pattern of the whole name, with `*` for any text */
export function matches(name: string, pattern: string): boolean {
  const [first = '', ...middle] = pattern.split('*');
  const last = middle.pop();
  if (last === undefined) return name === first;
  let at = first.length;
  for (const part of middle) {
    const found = name.indexOf(part, at);
    if (found < 0) return false;
    at = found + part.length;
  }
  return name.startsWith(first) && name.slice(at).endsWith(last);
}

/** A sentence for each document that cannot be published as it is. */
export function faultsOf(documents: readonly Exported[]): string[] {
  const paths = new Map<string, string>();
  return documents.flatMap(({ path, name, value }) => {
    if (!value) return [];
    const other = paths.get(name);
    paths.set(name, path);
    const fault = other === undefined ? refusalOf(name, value) : `both ${other} and ${path} get this name`;
    return fault === undefined ? [] : `${name}: ${fault}`;
  });
}

function refusalOf(name: string, value: Uint8Array): string | undefined {
  const [namespace = '', ...key] = name.split('/');
  try {
    checkNamespace(namespace);
    checkConfigKey(key.join('/'));
    checkConfigValue(value);
    return undefined;
  } catch (error) {
    return (error as Error).message;
  }
}
