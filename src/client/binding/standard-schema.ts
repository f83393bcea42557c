/**
 * The Standard Schema interface, version 1 (standardschema.dev), which zod, valibot, arktype and others implement. It
 * is copied here so that the client does not depend on a particular package.
 */

/** A schema from any library that implements Standard Schema version 1. */
export interface StandardSchema<Input = unknown, Output = Input> {
  readonly '~standard': {
    readonly version: 1;
    /** The name of the schema library, such as `zod`. */
    readonly vendor: string;
    readonly validate: (value: unknown) => SchemaResult<Output> | Promise<SchemaResult<Output>>;
    /** Used only for type inference. */
    readonly types?: { readonly input: Input; readonly output: Output } | undefined;
  };
}

/** The result of a Standard Schema validation: a value or a list of issues. */
export type SchemaResult<Output> =
  | { readonly value: Output; readonly issues?: undefined }
  | { readonly issues: readonly SchemaIssue[] };

/** A validation issue reported by a Standard Schema. */
export interface SchemaIssue {
  readonly message: string;
  /** The path from the root value to the invalid property. */
  readonly path?: readonly (PropertyKey | { readonly key: PropertyKey })[] | undefined;
}

/** The output type of a schema. */
export type SchemaOutput<Schema extends StandardSchema> = NonNullable<Schema['~standard']['types']>['output'];

/** Returns an issue's path as strings. */
export function issuePath({ path = [] }: SchemaIssue): string[] {
  return path.map((segment) => String(typeof segment === 'object' ? segment.key : segment));
}

export function isSchema(value: unknown): value is StandardSchema {
  return typeof Object(value)['~standard']?.validate === 'function';
}
