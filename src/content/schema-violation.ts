/**
 * Describes schema violations. The validator's own messages are not used because they quote values, which may be
 * secret.
 */
import type { OutputUnit } from '@cfworker/json-schema';
import { doubleOf, type Node, treeOf } from '../base/formats/node.js';
import { child, isBranch, keysOf, Malformed, preview, type Tree, truncate, valueAt } from '../base/formats/tree.js';
import { didYouMean } from '../base/text/nearest-name.js';
import { hasRounded, isRounded, standInsFor } from './exact-numbers.js';
import { CompiledSchema } from './schema.js';

export interface SchemaViolation {
  /** JSON Pointer into the document. Also empty if the document is confidential. */
  readonly path: string;
  readonly problem: string;
}

/** Keywords that fail only because a subschema fails. The subschema's error comes next. */
const wrapperKeywords = new Set(
  '$ref allOf if properties patternProperties additionalProperties unevaluatedProperties dependentSchemas prefixItems items additionalItems unevaluatedItems'.split(
    ' ',
  ),
);

/** The message that follows the offending value, for each keyword. `limit` is the keyword's value. */
const messages: Readonly<Record<string, (limit: string) => string>> = {
  type: (limit) => `is not of type ${limit}`,
  const: (limit) => `is not ${limit}`,
  enum: (limit) => `is not one of ${limit}`,
  minimum: (limit) => `is less than ${limit}`,
  maximum: (limit) => `is greater than ${limit}`,
  exclusiveMinimum: (limit) => `is not greater than ${limit}`,
  exclusiveMaximum: (limit) => `is not less than ${limit}`,
  multipleOf: (limit) => `is not a multiple of ${limit}`,
  minLength: (limit) => `has fewer than ${limit} characters`,
  maxLength: (limit) => `has more than ${limit} characters`,
  pattern: (limit) => `does not match ${limit}`,
  format: (limit) => `does not have the format ${limit}`,
  minItems: (limit) => `has fewer than ${limit} items`,
  maxItems: (limit) => `has more than ${limit} items`,
  uniqueItems: () => 'has duplicate items',
  contains: (limit) => `has no item that matches ${limit}`,
  minContains: (limit) => `has fewer than ${limit} items that match "contains"`,
  maxContains: (limit) => `has more than ${limit} items that match "contains"`,
  minProperties: (limit) => `has fewer than ${limit} properties`,
  maxProperties: (limit) => `has more than ${limit} properties`,
  propertyNames: (limit) => `has a property name that does not match ${limit}`,
  not: (limit) => `must not match ${limit}`,
  anyOf: (limit) => `matches none of ${limit}`,
  oneOf: (limit) => `does not match exactly one of ${limit}`,
};

/**
 * Returns the first schema violation, or undefined if the document is valid.
 * @param confidential if true, the message quotes only the schema, because property names are content too
 * @param tolerated failures to ignore, from `failuresOf`
 * @throws Malformed if a number cannot be checked exactly
 */
export function findViolation(
  schema: CompiledSchema,
  node: Node,
  confidential: boolean,
  tolerated?: ReadonlySet<string>,
): SchemaViolation | undefined {
  return firstViolation(validationOf(schema, node), confidential, tolerated);
}

/** Identifies each failed keyword, with its place and its value, for a comparison with another version. */
export function failuresOf(schema: CompiledSchema, node: Node): string[] {
  const validation = validationOf(schema, node);
  return validation.schema.errorsOf(validation.tree, false).map((error) => failureId(validation, error));
}

function failureId({ tree, show }: Validation, { instanceLocation, keywordLocation, error }: OutputUnit): string {
  const value = valueAt(tree, pointerOf(instanceLocation));
  return `${instanceLocation} ${keywordLocation} ${typeof value === 'object' ? error : show(value)}`;
}

/** A schema and a value in the form that the validator needs. */
interface Validation {
  readonly schema: CompiledSchema;
  readonly tree: Tree;
  readonly show: Show;
}

function validationOf(schema: CompiledSchema, node: Node): Validation {
  if (!schema.hasRounded && !hasRounded(node)) return { schema, tree: treeOf(node), show: preview };
  checkNoRoundedMultiples(schema, node);
  const { numberOf, textOf } = standInsFor([schema.source, node]);
  const exact = new CompiledSchema(schema.source, numberOf);
  return { schema: exact, tree: treeOf(node, numberOf), show: (value) => preview(value, textOf) };
}

/**
 * Rejects a document in which `multipleOf` applies to a number that a double would round, because the check would be
 * inexact. To find such places, it substitutes a probe value that is a multiple of nothing and sees where validation
 * fails.
 */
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

function firstViolation(
  validation: Validation,
  confidential: boolean,
  tolerated: ReadonlySet<string> | undefined,
): SchemaViolation | undefined {
  const { schema, tree, show } = validation;
  const errors = schema.errorsOf(tree, !tolerated);
  const at = errors.findIndex(
    (each) => !wrapperKeywords.has(each.keyword) && !tolerated?.has(failureId(validation, each)),
  );
  const error = errors[tolerated ? at : Math.max(0, at)];
  if (!error) return undefined;
  const pointer = pointerOf(error.instanceLocation);
  const path = confidential ? '' : truncate(pointer);
  if (error.keyword === 'false')
    return {
      path,
      problem: confidential
        ? 'the document contains a value that the schema does not allow'
        : forbidden(schema, pointer, errors[at - 1]),
    };
  const value = valueAt(tree, pointer);
  const subject = confidential ? `the value for ${truncate(pointerOf(error.keywordLocation))}` : show(value);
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
  return `${subject} ${messages[keyword]?.(show(limit)) ?? `does not satisfy "${keyword}": ${show(limit)}`}`;
}

function forbidden(schema: CompiledSchema, pointer: string, outer: OutputUnit | undefined): string {
  if (outer?.keyword !== 'additionalProperties') return 'no value is allowed here';
  const name = keysOf(pointer).at(-1) ?? '';
  const known = child(schema.holderOf(outer), 'properties');
  return `unknown property ${preview(name)}${didYouMean(name, isBranch(known) ? Object.keys(known) : [])}`;
}

function pointerOf(fragment: string): string {
  return decodeURI(fragment.slice(1));
}
