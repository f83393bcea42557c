/**
 * Readers of YAML disagree on unquoted scalars: to those of 1.1 `0755` is octal and `off` is false, and some keep `1.10` as text. A merge from YAML to YAML passes
 * them on as they were written, so each reader finds in the result what it would have found in the layer.
 */
import * as yaml from 'js-yaml';
import { KeptScalar } from './tree.js';

/** With the patterns of both versions. */
const typedTags = yaml.DUMP_SCHEMA.tags.filter((tag): tag is yaml.ScalarTagDefinition =>
  /:(?:bool|int|float|timestamp)$/.test(tag.tagName),
);
const tagOf = (source: string) => typedTags.find((tag) => tag.checkPattern(source));

const keptTag = yaml.defineScalarTag('tag:quorate:kept', {
  implicit: true,
  resolve: (source, isExplicit) => (!isExplicit && tagOf(source) ? new KeptScalar(source) : yaml.NOT_RESOLVED),
  identify: () => false,
});

const asKey = (key: unknown) => (key instanceof KeptScalar ? key.value : key);

const mapTag: typeof yaml.mapTag = {
  ...yaml.mapTag,
  addPair: (map, key, value) => yaml.mapTag.addPair(map, asKey(key), value),
  has: (map, key) => yaml.mapTag.has(map, asKey(key)),
};

export function keepingScalars(schema: yaml.Schema): yaml.Schema {
  // The first tag that takes a scalar has it.
  return new yaml.Schema([keptTag, ...schema.withTags(mapTag).tags]);
}

/** Writes a kept scalar as one of the type that its text suggests, which then needs neither tag nor quotes. */
export const yamlToWrite = yaml.DUMP_SCHEMA.withTags(
  typedTags.map((tag) => ({
    ...tag,
    identify: (data: unknown) => (data instanceof KeptScalar ? tagOf(String(data.value)) === tag : tag.identify(data)),
    represent: (data: unknown) => (data instanceof KeptScalar ? String(data.value) : tag.represent(data)),
  })),
);
