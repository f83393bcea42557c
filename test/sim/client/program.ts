/** The simulated program. It uses only the client's public API, with the default timeouts. */
import type { Log } from '../../../src/base/log.js';
import { type BulkWriter, connect, type QuorateClient, QuorateError } from '../../../src/client/index.js';
import type { Cluster } from './cluster.js';
import { serviceNamespace, token } from './methods.js';
import { type Oracle, seconds, type WriteRecord } from './oracle.js';
import type { Calls, Registration, View } from './scenario.js';

const checkEveryMs = 500;
const author = 'simulator';

export class Program {
  /** The number of calls that have ended. */
  calls = 0;
  private readonly client: QuorateClient;
  private readonly finalChecks: (() => void)[] = [];
  private isWorking = true;

  constructor(
    private readonly cluster: Cluster,
    private readonly oracle: Oracle,
    endpoints: readonly string[],
  ) {
    const logger = (level: keyof Log) => (fields: Record<string, unknown>, message: string) => {
      cluster.trace.note(level, 'client', `${message} ${JSON.stringify(fields)}`);
      if (level !== 'debug') oracle.onCommotion(`logged "${message}"`);
    };
    const log = { debug: logger('debug'), info: logger('info'), warn: logger('warn'), error: logger('error') };
    const credentials = { none: { anonymous: true }, token: { token }, password: { user: 'app', password: 'secret' } };
    this.client = connect({ endpoints, log, ...credentials[cluster.scenario.credentials] });
  }

  start(): void {
    for (const [index, work] of this.cluster.scenario.work.entries()) {
      const name = `${work.kind.toLowerCase()}-${index}`;
      if (work.kind === 'registration') this.at(work.at, () => void this.register(name, work));
      else if (isView(work)) this.view(name, work);
      else this.repeat(name, work);
    }
  }

  /** Starts no further calls, and lets the other programs change nothing more. */
  stopWork(): void {
    this.isWorking = false;
  }

  check(): void {
    for (const check of this.finalChecks) check();
  }

  close(): Promise<void> {
    return this.client.close();
  }

  private at(time: number, run: () => void): void {
    const { clock } = this.cluster;
    clock.at(time, () => clock.runInProgram(() => this.isWorking && run()));
  }

  private repeat(name: string, work: Calls): void {
    const { clock, trace } = this.cluster;
    const call = this.callOf(name, work);
    let firstTriedAt = Number.NEGATIVE_INFINITY;
    const next = async (): Promise<void> => {
      const startedAt = clock.now;
      if (firstTriedAt < this.oracle.deadlines.stableSince) firstTriedAt = startedAt;
      const error = await call().then(() => undefined, reasonOf);
      this.calls++;
      trace.note(error ?? 'ok', name, `after ${seconds(clock.now - startedAt)}`);
      const sentBytes = work.kind === 'write' ? work.bytes : 0;
      this.oracle.onCall({ what: name, startedAt, firstTriedAt, sentBytes, error });
      const nextAt = Math.max(clock.now, startedAt + work.everyMs);
      if (nextAt < work.at + (work.forMs ?? Number.POSITIVE_INFINITY)) this.at(nextAt, () => void next());
    };
    this.at(work.at, () => void next());
  }

  private callOf(name: string, { kind, bytes, count = 1 }: Calls): () => Promise<unknown> {
    const { config } = this.client;
    if (kind === 'read' || kind === 'serializableRead') {
      this.cluster.store.write(name, 'document', bytes);
      return () => config.get(`${name}/document`, { consistency: kind === 'read' ? 'linearizable' : 'serializable' });
    }
    const writes: WriteRecord[] = [];
    this.finalChecks.push(() => this.oracle.checkWrites(name, writes));
    const value = 'x'.repeat(bytes);
    if (kind === 'bulk') return this.bulkOf(name, value, count, writes);
    return async () => {
      const key = `k${writes.length}`;
      try {
        const { revision } = await config.put(`${name}/${key}`, value, { author });
        writes.push({ key, error: undefined, revision });
      } catch (error) {
        writes.push({ key, error: reasonOf(error) });
        throw error;
      }
    };
  }

  /** One writer serves all batches, until it fails. */
  private bulkOf(name: string, value: string, count: number, writes: WriteRecord[]): () => Promise<unknown> {
    let writer: BulkWriter | undefined;
    let written = 0;
    let acknowledged = 0;
    const onAcknowledged = ({ number }: { number: number }): void => {
      acknowledged = number;
    };
    return async () => {
      writer ??= this.client.bulk({ author, onAcknowledged });
      const keys = Array.from({ length: count }, (_, index) => `k${writes.length + index}`);
      try {
        for (const key of keys) await writer.publish(`${name}/${key}`, value);
        await writer.flush();
        writes.push(...keys.map((key) => ({ key, error: undefined })));
        written += count;
      } catch (error) {
        writes.push(
          ...keys.map((key, index) => ({ key, error: written + index < acknowledged ? undefined : reasonOf(error) })),
        );
        [writer, written, acknowledged] = [undefined, 0, 0];
        throw error;
      }
    };
  }

  private view(name: string, { kind, at, everyMs, bytes, count }: View): void {
    const { cluster, oracle, client } = this;
    const { clock, store } = cluster;
    for (let index = 0; index < count; index++) store.write(name, `k${index}`, bytes);
    clock.every(everyMs, () => {
      if (!this.isWorking || !cluster.leader) return;
      store.write(name, `k${store.entriesOf(name).length % count}`, bytes);
      cluster.update();
    });
    this.at(at, () => {
      const openedAt = clock.now;
      const view =
        kind === 'documents' ? client.config.view({ namespace: name }) : client.registry.view(serviceNamespace, name);
      let revision = 0;
      view.onChange(() => {
        cluster.trace.note('is at revision', name, view.revision);
        oracle.onViewChange(name, view, revision);
        revision = view.revision;
      });
      clock.every(checkEveryMs, () => oracle.checkFreshness(name, view, openedAt));
      this.finalChecks.push(() => {
        oracle.onViewChange(name, view, revision);
        if (view.revision < (store.entriesOf(name).at(-1)?.revision ?? 0))
          oracle.report('freshness', `${name} does not end on the newest value`);
      });
    });
  }

  private async register(name: string, { ttlMs, retryInBackground }: Registration): Promise<void> {
    const instance = { namespace: serviceNamespace, service: 'own', id: name, address: '127.0.3.1', port: 80 };
    const registration = await this.client.registry.register(instance, { ttlMs, retryInBackground });
    this.oracle.registrations.push(registration);
    this.finalChecks.push(() => {
      if (registration.state === 'lost' || !this.cluster.store.leases.has(registration.lease))
        this.oracle.report('leases', `${name} ends without a lease, in the state ${registration.state}`);
    });
  }
}

function isView(work: Calls | View): work is View {
  return work.kind === 'documents' || work.kind === 'instances';
}

function reasonOf(error: unknown): string {
  if (error instanceof QuorateError) return error.reason;
  throw error;
}
