/** Why a value does not fit a schema, in our own words: the validator's quote values, which may be secret. */
import type { OutputUnit } from '@cfworker/json-schema';
import { doubleOf, type Node, treeOf } from '../../../base/formats/node.js';
import { child, cut, isBranch, keysOf, Malformed, preview, type Tree, valueAt } from '../../../base/formats/tree.js';
import { hasRounded, isRounded, standInsFor } from './exact-numbers.js';
import { didYouMean } from './nearest.js';
import { CompiledSchema } from './schema.js';

export interface Misfit {
  /** JSON Pointer into the document; empty also where it must not be told. */
  readonly path: string;
  readonly problem: string;
}

/** They fail because a schema inside of them does, whose error comes next. */
const passingOn = new Set(
  '$ref allOf if properties patternProperties additionalProperties unevaluatedProperties dependentSchemas prefixItems items additionalItems unevaluatedItems'.split(
    ' ',
  ),
);

/** Each completes "VALUE …", given the value of its keyword. */
const sentences: Readonly<Record<string, (limit: string) => string>> = {
  type: (limit) => `is not of type ${limit}`,
  const: (limit) => `is not ${limit}`,
  enum: (limit) => `is not one of ${limit}`,
  minimum: (limit) => `is less than ${limit}`,
  maximum: (limit) => `is more than ${limit}`,
  exclusiveMinimum: (limit) => `is not more than ${limit}`,
  exclusiveMaximum: (limit) => `is not less than ${limit}`,
  multipleOf: (limit) => `is no multiple of ${limit}`,
  minLength: (limit) => `has fewer characters than ${limit}`,
  maxLength: (limit) => `has more characters than ${limit}`,
  pattern: (limit) => `does not match ${limit}`,
  format: (limit) => `does not have the format ${limit}`,
  minItems: (limit) => `has fewer items than ${limit}`,
  maxItems: (limit) => `has more items than ${limit}`,
  uniqueItems: () => 'has an item twice',
  contains: (limit) => `has no item that fits ${limit}`,
  minContains: (limit) => `has fewer items than ${limit} that fit "contains"`,
  maxContains: (limit) => `has more items than ${limit} that fit "contains"`,
  minProperties: (limit) => `has fewer properties than ${limit}`,
  maxProperties: (limit) => `has more properties than ${limit}`,
  propertyNames: (limit) => `has a name that does not fit ${limit}`,
  not: (limit) => `must not fit ${limit}`,
  anyOf: (limit) => `fits none of ${limit}`,
  oneOf: (limit) => `does not fit exactly one of ${limit}`,
};

/**
 * @param confidential only what the schema says is told: the names in a document are content, too
 * @throws Malformed if a number cannot be checked exactly
 */
export function misfitOf(schema: CompiledSchema, node: Node, confidential: boolean): Misfit | undefined {
  if (!schema.hasRounded && !hasRounded(node)) return firstMisfit(schema, treeOf(node), confidential, preview);
  checkNoRoundedMultiples(schema, node);
  const { numberOf, textOf } = standInsFor([schema.source, node]);
  const exact = new CompiledSchema(schema.source, numberOf);
  return firstMisfit(exact, treeOf(node, numberOf), confidential, (value) => preview(value, textOf));
}

/** Stand-ins do not preserve divisibility. A probe that is a multiple of nothing reveals where `multipleOf` applies to one. */
function checkNoRoundedMultiples(schema: CompiledSchema, node: Node): void {
  const probe = Math.PI * 1e6;
  const tree = treeOf(node, (scalar) => (isRounded(scalar) ? probe : doubleOf(scalar)));
  const at = schema
    .errorsOf(tree, false)
    .filter(({ keyword }) => keyword === 'multipleOf')
    .map(({ instanceLocation }) => pointerOf(instanceLocation))
    .find((pointer) => valueAt(tree, pointer) === probe);
  if (at !== undefined) throw new Malformed('has a number with more digits than "multipleOf" can check', `at ${at}`);
}

type Show = (value: Tree | undefined) => string;

function firstMisfit(schema: CompiledSchema, tree: Tree, confidential: boolean, show: Show): Misfit | undefined {
  const errors = schema.errorsOf(tree);
  const at = Math.max(
    0,
    errors.findIndex(({ keyword }) => !passingOn.has(keyword)),
  );
  const error = errors[at];
  if (!error) return undefined;
  const pointer = pointerOf(error.instanceLocation);
  const path = confidential ? '' : cut(pointer);
  if (error.keyword === 'false')
    return {
      path,
      problem: confidential ? 'it has something that is not allowed' : forbidden(schema, pointer, errors[at - 1]),
    };
  const value = valueAt(tree, pointer);
  const subject = confidential ? `the value for ${cut(pointerOf(error.keywordLocation))}` : show(value);
  return {
    path,
    problem: problemOf(error.keyword, child(schema.holderOf(error), error.keyword), subject, value, show),
  };
}

function problemOf(
  keyword: string,
  limit: Tree | undefined,
  subject: string,
  value: Tree | undefined,
  show: Show,
): string {
  if (keyword === 'required' && Array.isArray(limit))
    return `${preview(limit.find((name) => child(value, String(name)) === undefined))} is missing`;
  return `${subject} ${sentences[keyword]?.(show(limit)) ?? `does not fit "${keyword}": ${show(limit)}`}`;
}

function forbidden(schema: CompiledSchema, pointer: string, outer: OutputUnit | undefined): string {
  if (outer?.keyword !== 'additionalProperties') return 'nothing is allowed here';
  const name = keysOf(pointer).at(-1) ?? '';
  const known = child(schema.holderOf(outer), 'properties');
  return `${preview(name)} is no known property${didYouMean(name, isBranch(known) ? Object.keys(known) : [])}`;
}

function pointerOf(fragment: string): string {
  return decodeURI(fragment.slice(1));
}
