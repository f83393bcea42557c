/** JSON Merge Patch (RFC 7396). */

import { isMapping, isNull, type Mapping, type Node } from '../base/formats/node.js';
import { childPointer, truncate } from '../base/formats/tree.js';
import { resolveYaml11, resolveYaml12 } from '../base/formats/yaml-scalars.js';
import { limits } from '../base/limits.js';

/**
 * Applies each layer as a JSON Merge Patch on top of the previous ones.
 * @param removed receives the JSON Pointers of the values that a null removes
 */
export function mergePatches([lowest = new Map(), ...patches]: readonly Node[], removed: string[]): Node {
  return patches.reduce((target, patch) => patched(target, patch, '', removed), lowest);
}

function patched(target: Node | undefined, patch: Node, pointer: string, removed: string[]): Node {
  if (!isMapping(patch)) return patch;
  const result: Mapping = new Map(isMapping(target) ? target : []);
  for (const [key, { value, plainKey = result.get(key)?.plainKey }] of patch) {
    if (!isNull(value))
      result.set(key, { value: patched(result.get(key)?.value, value, childPointer(pointer, key), removed), plainKey });
    else if (result.delete(key) && removed.length < limits.removalsListed)
      removed.push(truncate(childPointer(pointer, key)));
  }
  return result;
}

/** @param quoted receives the JSON Pointers of the keys that a YAML parser did not read as strings before */
export function withStringKeys(node: Node, quoted: string[], pointer = ''): Node {
  if (Array.isArray(node)) return node.map((item, at) => withStringKeys(item, quoted, `${pointer}/${at}`));
  if (!isMapping(node)) return node;
  const result: Mapping = new Map();
  for (const [key, { value, plainKey }] of node) {
    const child = childPointer(pointer, key);
    if (plainKey && quoted.length < limits.removalsListed && (resolveYaml12(plainKey) ?? resolveYaml11(plainKey)))
      quoted.push(truncate(child));
    result.set(key, { value: withStringKeys(value, quoted, child) });
  }
  return result;
}
