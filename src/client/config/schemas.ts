/** Manages the JSON Schemas that the cluster validates documents against. */
import { QuorateError } from '../../base/errors.js';
import {
  type GetSchemaResponse,
  type ListSchemasResponse,
  type PutSchemaResponse,
  schemaService,
} from '../../wire/proto/gen/quorate.js';
import type { Connection } from '../connection/connection.js';
import { readMessage } from '../connection/read.js';
import type { CallOptions, ReadOptions } from '../options.js';
import { type DocumentName, parseDocumentName } from './document.js';

/** A schema's name and revision. */
export interface SchemaSummary {
  /** The schema's name: `namespace/key` or `namespace/prefix*`. */
  readonly name: string;
  /** The revision at which the schema was set. */
  readonly revision: number;
}

/** A schema, including its text. */
export interface ConfigSchema extends SchemaSummary {
  /** The JSON Schema, exactly as written. */
  readonly text: string;
}

/** Options for `schemas.put`. */
export interface PutSchemaOptions extends CallOptions {
  /** Skips validating existing documents. */
  readonly fromNowOn?: boolean | undefined;
  /** Validates without storing the schema. */
  readonly dryRun?: boolean | undefined;
}

/**
 * Manages JSON Schemas for documents. Available as `quorate.config.schemas`. A schema is named after the document that
 * it validates, or after a prefix followed by `*`, such as `prod/web/*`.
 */
export class SchemaClient {
  /** @internal Created by `connect()`. */
  constructor(private readonly connection: Connection) {}

  /**
   * Creates or replaces a schema.
   * @throws QuorateError SCHEMA_INVALID, or SCHEMA_MISMATCH if existing documents violate the schema
   */
  async put(
    name: DocumentName,
    schema: string | object,
    options?: PutSchemaOptions,
  ): Promise<{ readonly revision: number }> {
    const request = {
      ...nameMessage(name),
      text: typeof schema === 'string' ? schema : JSON.stringify(schema),
      fromNowOn: options?.fromNowOn,
      dryRun: options?.dryRun,
      requestId: this.connection.nextRequestId(),
    };
    return this.connection.unary({ ...procedures.put, writes: !request.dryRun }, request, options);
  }

  /** Returns a schema, or undefined if it does not exist. */
  async get(name: DocumentName, options?: ReadOptions): Promise<ConfigSchema | undefined> {
    return this.connection.unary(procedures.get, { ...nameMessage(name), read: readMessage(options) }, options);
  }

  /**
   * Deletes a schema.
   * @throws QuorateError SCHEMA_NOT_FOUND
   */
  async delete(name: DocumentName, options?: CallOptions): Promise<{ readonly revision: number }> {
    const request = { ...nameMessage(name), requestId: this.connection.nextRequestId() };
    return this.connection.unary(procedures.delete, request, options);
  }

  /** Lists the schemas in a namespace. With `key`, lists only those that apply to that document. */
  async list(
    namespace: string,
    options?: ReadOptions & { readonly key?: string | undefined },
  ): Promise<readonly SchemaSummary[]> {
    return this.connection.unary(
      procedures.list,
      { namespace, key: options?.key, read: readMessage(options) },
      options,
    );
  }
}

function nameMessage(name: DocumentName): { namespace: string; pattern: string } {
  const ref = parseDocumentName(name);
  if (!ref)
    throw new QuorateError(
      'INVALID_NAME',
      `'${String(name)}' is not a valid schema name: use namespace/key or namespace/prefix*`,
    );
  return { namespace: ref.namespace, pattern: ref.key };
}

function summaryOf({ namespace, pattern, revision }: ListSchemasResponse['schemas'][number]): SchemaSummary {
  return { name: `${namespace}/${pattern}`, revision };
}

function written({ header }: PutSchemaResponse): { revision: number } {
  return { revision: header?.revision ?? 0 };
}

const procedures = {
  put: { method: schemaService.put, convert: written },
  delete: { method: schemaService.delete, convert: written },
  list: { method: schemaService.list, convert: ({ schemas }: ListSchemasResponse) => schemas.map(summaryOf) },
  get: {
    method: schemaService.get,
    convert: ({ schema }: GetSchemaResponse) => (schema ? { ...summaryOf(schema), text: schema.text } : undefined),
    recover(error: QuorateError): undefined {
      if (error.reason !== 'SCHEMA_NOT_FOUND') throw error;
    },
  },
};
