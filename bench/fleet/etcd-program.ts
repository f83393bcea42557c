/** Sends what etcd's Go client sends for a lease, a key, six ranges and six watches, which share one stream. */
import { kvService, leaseService, watchService } from '../../src/wire/proto/gen/etcd.js';
import { prefixed } from '../driver/frames.js';
import { documentKey, namespace, type PlannedInstance, ttlMs } from './plan.js';
import { hasField, headerField, hostNow, numberField, Program } from './program.js';

const { leaseGrant, leaseKeepAlive } = leaseService;
const { put, range } = kvService;
const { watch } = watchService;
const revisionField = 3;
const watchIdField = 2;
const createdField = 3;
const eventsField = 11;

export const etcdDocumentKey = Buffer.from(`/config/${namespace}/${documentKey}`);

/** Returns the range of all keys under a path. */
export function rangeUnder(path: string): { key: Buffer; range_end: Buffer } {
  return { key: Buffer.from(`${path}/`), range_end: Buffer.from(`${path}0`) };
}

export const etcdServices = `/services/${namespace}`;

interface Watch {
  readonly keys: { readonly key: Buffer; readonly range_end?: Buffer };
  revision: number;
}

export class EtcdProgram extends Program {
  protected readonly keepAlivePath = leaseKeepAlive.path;
  protected readonly firstRenewalMs = 0;

  protected async register(instance: PlannedInstance): Promise<Uint8Array> {
    const granted = await this.call(leaseGrant.path, leaseGrant.request.encode({ TTL: ttlMs / 1_000, ID: 0 }));
    const { ID } = leaseGrant.response.decode(granted);
    const key = Buffer.from(`${etcdServices}/${instance.service}/${instance.id}`);
    await this.call(put.path, put.request.encode({ key, value: Buffer.from(JSON.stringify(instance)), lease: ID }));
    return leaseKeepAlive.request.encode({ ID });
  }

  protected async startWatches(): Promise<void> {
    const selections = [
      ...this.plan.services.map((service) => rangeUnder(`${etcdServices}/${service}`)),
      { key: etcdDocumentKey },
    ];
    const watches = await Promise.all(
      selections.map(async (keys): Promise<Watch> => {
        const response = await this.call(range.path, range.request.encode(keys));
        return { keys, revision: headerField(response, 0, response.length, revisionField) };
      }),
    );
    for (const each of watches) this.unconfirmed.add(each);
    void this.keepOpen((connection, onEnd) => {
      for (const each of watches) this.unconfirmed.add(each);
      const create = (n: number) => {
        const { keys, revision = 0 } = watches[n] ?? {};
        return prefixed(watch.request.encode({ create_request: { ...keys, start_revision: revision + 1 } }));
      };
      const onMessage = (bytes: Buffer, start: number, end: number) => {
        // etcd numbers a stream's watches from 0.
        const id = numberField(bytes, start, end, watchIdField);
        const watched = watches[id];
        if (!watched) throw new Error(`received a response for the unknown watch ${id}`);
        if (hasField(bytes, start, end, createdField)) {
          this.confirm(watched);
          // The Go client creates one watch at a time.
          if (id + 1 < watches.length) stream.writePrefixed(create(id + 1));
        } else if (hasField(bytes, start, end, eventsField)) {
          watched.revision = headerField(bytes, start, end, revisionField);
          if (watched.keys.key === etcdDocumentKey) this.document = { revision: watched.revision, at: hostNow() };
        }
      };
      const stream = connection.stream(watch.path, create(0), { onMessage, onEnd });
    });
  }
}
