import { present } from '../../base/assert.js';
import { asBuffer } from '../../base/bytes.js';
import { QuorateError } from '../../base/errors.js';
import { limits } from '../../base/limits.js';
import { current } from '../../core/machine/kv/range-query.js';
import { type DocumentName, fullName } from '../../core/model/config-keys.js';
import { schemaKey } from '../../core/model/config-schema.js';
import { need } from '../../core/model/grant.js';
import { isSecret } from '../../core/model/secret.js';
import type { Access } from '../call/access.js';
import type { RequestedContent } from './publish-request.js';
import type { JobDocument, JobInput, JobKind, JobOutput, JobSchema } from './worker/jobs.js';

/** The part of a call that merging and checking need. Background tasks have no call, and supply their own. */
export type Preparer = Pick<Access, 'machine' | 'rights' | 'waitUntil'> & {
  readonly caller: Pick<Access['caller'], 'denialOf'>;
};

/** Gathers what one job of the content thread needs, up to a limit, and runs it. */
export class ContentJob {
  bytes = 0;
  /** An estimate of the merged text, which counts towards the time limit. */
  resultBytes = 0;
  private readonly schemas = new Map<string, JobSchema>();
  /** The documents that the caller may not read, by name. */
  private readonly unreadable = new Set<string>();

  constructor(private readonly call: Preparer) {}

  document(name: DocumentName, content: RequestedContent): JobDocument {
    const { namespace, key } = name;
    const { value, contentType } = content;
    this.count(value.length + (content.source?.own.length ?? 0));
    const isReadable = this.call.rights.allows(need.document('read', namespace, key));
    if (!isReadable) this.unreadable.add(fullName(name));
    const confidential = content.secret || isSecret(content) || !isReadable;
    // Of a view, the whole buffer would be sent to the thread.
    return {
      name: fullName(name),
      key,
      contentType,
      value: new Uint8Array(value),
      merge: content.source?.merge,
      confidential,
    };
  }

  /** Undefined: not even its form is checked. */
  schemasOf(name: DocumentName): JobSchema[] | undefined {
    const { rules } = this.call.machine;
    if (rules.checkedSince(name) === 0) return undefined;
    return rules.schemasOf(name).map(({ pattern }) => this.schema(name.namespace, pattern));
  }

  private schema(namespace: string, pattern: string): JobSchema {
    const name = `${namespace}/${pattern}`;
    const known = this.schemas.get(name);
    if (known) return known;
    const { value } = present(current(this.call.machine, schemaKey(namespace, pattern)), 'a schema has its record');
    this.count(value.length);
    const schema = { name, text: asBuffer(value).toString() };
    this.schemas.set(name, schema);
    return schema;
  }

  async run<Kind extends JobKind>(kind: Kind, input: JobInput<Kind>): Promise<JobOutput<Kind>> {
    const { contentWorker } = await import('./content-worker.js');
    return contentWorker.run(kind, input, this.bytes, this.call.waitUntil, this.resultBytes).catch((error: unknown) => {
      throw this.redacted(error);
    });
  }

  /** The job keeps a confidential document out of its messages, but quotes its schema, which needs the same permission to read. */
  private redacted(error: unknown): unknown {
    if (!(error instanceof QuorateError) || error.reason !== 'SCHEMA_MISMATCH') return error;
    const { document = '', schema = '' } = error.metadata;
    if (!this.unreadable.has(document)) return error;
    const message = `${document} would no longer fit its schema ${schema}; the details require permission to read it`;
    return new QuorateError('SCHEMA_MISMATCH', message, { document, schema, path: '' });
  }

  private count(bytes: number): void {
    this.bytes += bytes;
    if (this.bytes > limits.contentJobBytes)
      throw new QuorateError(
        'CHECK_TOO_COSTLY',
        `the documents, layers and schemas that this needs have more than ${limits.contentJobBytes} bytes`,
      );
  }
}

/** Whether a stored secret fits a schema tells something of it, and enough schemas tell all. */
export function checkMayValidate(call: Preparer, { namespace, key }: DocumentName, content: RequestedContent): void {
  const denial = isSecret(content) && call.caller.denialOf([need.document('secrets', namespace, key)]);
  if (denial) throw denial;
}
