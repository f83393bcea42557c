import { present } from '../../base/assert.js';
import { asBuffer } from '../../base/bytes.js';
import { QuorateError } from '../../base/errors.js';
import { ANONYMOUS } from '../../base/ids.js';
import { limits } from '../../base/limits.js';
import type { JobDocument, JobInput, JobKind, JobOutput, JobSchema } from '../../content/jobs.js';
import { currentVersion } from '../../core/machine/kv/range-query.js';
import { type DocumentName, fullName } from '../../core/model/config-keys.js';
import { schemaKey } from '../../core/model/config-schema.js';
import { need } from '../../core/model/grant.js';
import { isSecret } from '../../core/model/secret.js';
import type { Access } from '../call/access.js';
import type { RequestedContent } from './publish-request.js';

/** The part of a request that merging and validation need. Background tasks have no request and supply their own. */
export type Preparer = Pick<Access, 'machine' | 'permissions' | 'waitUntil'> & {
  readonly caller: Pick<Access['caller'], 'denialOf' | 'userId'>;
};

/** Collects the input for one job of the content worker, enforces its size limit, and runs the job. */
export class ContentJob {
  bytes = 0;
  /** Estimated size of the merged text, which extends the job's time limit. */
  resultBytes = 0;
  /** The namespace of the latest document. */
  private namespace = '';
  private readonly schemas = new Map<string, JobSchema>();
  /** Names of the documents that the caller may not read. */
  private readonly unreadable = new Set<string>();

  constructor(private readonly call: Preparer) {}

  document(name: DocumentName, content: RequestedContent): JobDocument {
    const { namespace, key } = name;
    const { value, contentType } = content;
    this.namespace = namespace;
    this.count(value.length + (content.source?.own.length ?? 0));
    const isReadable = this.call.permissions.allows(need.document('read', namespace, key));
    if (!isReadable) this.unreadable.add(fullName(name));
    const confidential = content.secret || isSecret(content) || !isReadable;
    // Copy the value: posting a view would send its whole underlying buffer to the worker.
    return {
      name: fullName(name),
      key,
      contentType,
      value: new Uint8Array(value),
      merge: content.source?.merge,
      confidential,
    };
  }

  /** Returns the schemas that apply to a document, or undefined if not even its syntax is checked. */
  schemasOf(name: DocumentName): JobSchema[] | undefined {
    const { rules } = this.call.machine;
    if (rules.checkedSince(name) === 0) return undefined;
    return rules.schemasOf(name).map(({ pattern }) => this.schema(name.namespace, pattern));
  }

  private schema(namespace: string, pattern: string): JobSchema {
    const name = `${namespace}/${pattern}`;
    const known = this.schemas.get(name);
    if (known) return known;
    const { value } = present(
      currentVersion(this.call.machine, schemaKey(namespace, pattern)),
      'every schema has a stored record',
    );
    this.count(value.length);
    const schema = { name, text: asBuffer(value).toString() };
    this.schemas.set(name, schema);
    return schema;
  }

  async run<Kind extends JobKind>(kind: Kind, input: JobInput<Kind>): Promise<JobOutput<Kind>> {
    const { contentWorker } = await import('./content-worker.js');
    const { call, namespace, bytes, resultBytes } = this;
    const [schema = ''] = this.schemas.keys();
    const owner = [call.caller.userId ?? ANONYMOUS, namespace, schema] as const;
    return contentWorker
      .run(kind, input, { owner, bytes, resultBytes, until: call.waitUntil })
      .catch((error: unknown) => {
        throw this.redacted(error);
      });
  }

  /**
   * Redacts schema errors about documents that the caller may not read. The worker omits their content but quotes their
   * schema, which requires the same read permission.
   */
  private redacted(error: unknown): unknown {
    if (!(error instanceof QuorateError) || error.reason !== 'SCHEMA_MISMATCH') return error;
    const { document = '', schema = '' } = error.metadata;
    if (!this.unreadable.has(document)) return error;
    const message = `${document} would no longer match its schema ${schema}; details require permission to read it`;
    return new QuorateError('SCHEMA_MISMATCH', message, { document, schema, path: '' });
  }

  private count(bytes: number): void {
    this.bytes += bytes;
    if (this.bytes > limits.contentJobBytes)
      throw new QuorateError(
        'CHECK_TOO_COSTLY',
        `the documents, layers and schemas needed to validate this request exceed ${limits.contentJobBytes} bytes`,
      );
  }
}

/**
 * Requires permission to read a stored secret before validating it. Each validation result leaks information, and
 * enough schemas would reveal the whole value.
 */
export function checkMayValidate(call: Preparer, { namespace, key }: DocumentName, content: RequestedContent): void {
  const denial = isSecret(content) && call.caller.denialOf([need.document('secrets', namespace, key)]);
  if (denial) throw denial;
}
