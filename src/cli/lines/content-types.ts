/** Looks up the content types of documents that were read as raw keys. The type is stored in the history. */
import { present } from '../../base/assert.js';
import { Code } from '../../base/errors.js';
import type { ConfigClient } from '../../client/index.js';
import { splitNamespace } from '../../core/model/config-keys.js';
import { looksEncrypted } from '../../core/model/secret.js';
import { type EtcdServer, RejectionError } from '../../programs/import/etcd-server.js';
import { rangeOf } from '../../programs/import/key-range.js';
import { CommandExit, exitCodeOf } from '../../terminal/exit-codes.js';
import { type KeyValue, kvService } from '../../wire/proto/gen/etcd.js';

export const documentsRoot = '/quorate/config/';
const historyRoot = '/quorate/history/';
/** etcdserverpb.RangeRequest.SortOrder. */
const descending = 2 as const;

export function documentNameOf({ key }: KeyValue): string {
  return key.toString('utf8').slice(documentsRoot.length);
}

export class ContentTypes {
  /** Reading raw history takes one request per page, but requires an administrator and an enabled etcd API. */
  private readsRaw = true;

  constructor(
    private readonly cluster: EtcdServer,
    private readonly config: ConfigClient,
    private readonly revision: string,
  ) {}

  /** A secret is exported without its type, and gets an empty one. */
  async of(documents: readonly KeyValue[]): Promise<string[]> {
    const records = await this.lastRecords(documents);
    return Promise.all(
      documents.map((document, i) =>
        looksEncrypted(document.value) ? '' : (typeIn(records[i], document) ?? this.fetchType(document)),
      ),
    );
  }

  private async lastRecords(documents: readonly KeyValue[]): Promise<(KeyValue | undefined)[]> {
    if (!this.readsRaw || documents.length === 0) return [];
    const success = documents.map((document) => ({
      request: 'request_range' as const,
      request_range: { ...rangeOf(historyOf(document)), revision: this.revision, sort_order: descending, limit: 1 },
    }));
    try {
      const { responses } = await this.cluster.call(kvService.txn, { success });
      return responses.map(({ response_range }) => response_range?.kvs[0]);
    } catch (error) {
      const isEtcdDisabled = error instanceof RejectionError && error.code === Code.UNIMPLEMENTED;
      if (!isEtcdDisabled && exitCodeOf(error) !== CommandExit.DENIED) throw error;
      this.readsRaw = false;
      return [];
    }
  }

  private async fetchType(document: KeyValue): Promise<string> {
    const { namespace, key } = present(splitNamespace(documentNameOf(document)), 'a document key has a namespace');
    const revision = Number(this.revision);
    // A key sorts first among those that start with it.
    const page = await this.config.listPage(namespace, {
      prefix: key,
      revision,
      pageSize: 1,
      keysOnly: true,
      stable: true,
    });
    return present(page.documents[0], 'an exported document exists at the revision of the export').contentType;
  }
}

function historyOf(document: KeyValue): string {
  return `${historyRoot}${documentNameOf(document)}/`;
}

/**
 * Reads the content type from the JSON header line of a history record. Returns undefined if the record is missing, or
 * belongs to a nested document or a canary release.
 */
function typeIn(record: KeyValue | undefined, document: KeyValue): string | undefined {
  if (!record || record.key.includes('/', historyOf(document).length)) return undefined;
  if (record.mod_revision !== document.mod_revision) return undefined;
  const head: unknown = JSON.parse(record.value.toString('utf8', 0, record.value.indexOf('\n')));
  const type = typeof head === 'object' && head !== null && 'contentType' in head ? head.contentType : '';
  return typeof type === 'string' ? type : '';
}
