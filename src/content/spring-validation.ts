/** Shows a schema what Spring Boot will read from a document. */
import { childrenOf, isMapping, isScalar, type Node, sourceIn } from '../base/formats/node.js';
import { keysOf, truncate } from '../base/formats/tree.js';
import { resolveYaml11, resolveYaml12 } from '../base/formats/yaml-scalars.js';
import { configurationsOf } from './spring-merge.js';
import { asSpringReads } from './spring-names.js';

/** Returns the effective configuration of each profile, because a profile's section is not complete by itself. */
export function springConfigurations(sections: readonly Node[]): Node[] {
  return Array.from(configurationsOf(sections.map((section) => asSpringReads(section, true))), withMapKeys);
}

/** A property name has brackets around a number such as `1.50`. The application's map has the key `1.5`. */
function withMapKeys(node: Node): Node {
  if (!isMapping(node)) return Array.isArray(node) ? node.map(withMapKeys) : node;
  return new Map(
    Array.from(node, ([key, { value, plainKey }]) => [
      (plainKey && resolveYaml11(plainKey)?.text.replace(/(?<=\.\d+?)0+$/, '')) || key,
      { value: withMapKeys(value) },
    ]),
  );
}

/** Explains a value that the two YAML versions read differently. Returns an empty string for any other. */
export function springHint(configuration: Node, pointer: string): string {
  const childOf = (node: Node | undefined, key: string) =>
    node && !isScalar(node) ? new Map(childrenOf(node)).get(key) : undefined;
  const node = keysOf(pointer).reduce(childOf, configuration);
  if (!node || !isScalar(node) || node.type === 'string') return '';
  const written = sourceIn('YAML', node);
  if (written === undefined || resolveYaml12(written)?.text === node.text) return '';
  return `; Spring reads the unquoted ${truncate(written)} as ${truncate(node.text)}, so quote it if it is a string`;
}
