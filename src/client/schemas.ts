/** JSON Schemas that the cluster holds documents to. */
import { QuorateError } from '../base/errors.js';
import {
  type GetSchemaResponse,
  type ListSchemasResponse,
  type PutSchemaResponse,
  schemaService,
} from '../wire/proto/gen/quorate.js';
import type { Connection } from './connection.js';
import { type DocumentName, parseDocumentName } from './document.js';
import type { CallOptions, ReadOptions } from './options.js';
import { readMessage } from './read.js';

export interface SchemaSummary {
  /** `namespace/key`, or `namespace/prefix*`. */
  readonly name: string;
  /** In which it was set. */
  readonly revision: number;
}

export interface ConfigSchema extends SchemaSummary {
  readonly text: string;
}

export interface PutSchemaOptions extends CallOptions {
  /** Do not check the documents that are there. */
  readonly fromNowOn?: boolean;
  /** Check, and set nothing. */
  readonly dryRun?: boolean;
}

/** `quorate.config.schemas`. A schema is named like the document that it covers, or by a prefix and a star: `prod/web/*`. */
export class SchemaClient {
  /** Made by connect(). */
  constructor(private readonly connection: Connection) {}

  /** @throws QuorateError SCHEMA_INVALID; SCHEMA_MISMATCH if documents are there that do not fit */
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
    return this.connection.unary(procedures.put, request, options);
  }

  /** Undefined when there is none. */
  async get(name: DocumentName, options?: ReadOptions): Promise<ConfigSchema | undefined> {
    return this.connection.unary(procedures.get, { ...nameMessage(name), read: readMessage(options) }, options);
  }

  /** @throws QuorateError SCHEMA_NOT_FOUND */
  async delete(name: DocumentName, options?: CallOptions): Promise<{ readonly revision: number }> {
    const request = { ...nameMessage(name), requestId: this.connection.nextRequestId() };
    return this.connection.unary(procedures.delete, request, options);
  }

  /** Those of a namespace; with `key`, those that cover this document. */
  async list(namespace: string, options?: ReadOptions & { readonly key?: string }): Promise<readonly SchemaSummary[]> {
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
      `'${String(name)}' is not the name of a schema: namespace/key or namespace/prefix* is`,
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
