/** Writes documents, raw keys and instances through a release's gRPC API, and reads them with this version's client. */
import { setTimeout as pause } from 'node:timers/promises';
import { connect } from '../../../../src/client/index.js';
import { until } from '../../../support/until.js';
import { expectEqual } from '../../checks.js';
import { historyOf } from '../../dump.js';
import type { MixedCluster } from '../../mixed-cluster.js';
import type { Raw } from '../../raw.js';

const namespace = 'load';
const service = 'web';
const kinds = ['document', 'key', 'instance'] as const;
const callMs = 5_000;

export interface Write {
  readonly kind: (typeof kinds)[number];
  /** No two writes have the same name. It is also the value. */
  readonly name: string;
  readonly revision: number;
}

interface Written {
  readonly header: { readonly revision: string };
}

export class Writers {
  readonly acknowledged: Write[] = [];
  private readonly writing: Promise<unknown>;
  private isEnding = false;
  private count = 0;

  /** Keeps one write of each kind in flight at each member. */
  constructor(raws: readonly Raw[]) {
    this.writing = Promise.all(raws.flatMap((raw) => kinds.map((kind) => this.write(raw, kind))));
  }

  async untilMore(count: number): Promise<void> {
    const goal = this.acknowledged.length + count;
    await until(`${goal} writes are acknowledged`, () => this.acknowledged.length >= goal, 120_000);
  }

  async end(): Promise<void> {
    this.isEnding = true;
    await this.writing;
  }

  private async write(raw: Raw, kind: Write['kind']): Promise<void> {
    while (!this.isEnding) {
      const name = `w${this.count++}`;
      try {
        const { header } = await raw.call<Written>(...requestFor(kind, name), { timeoutMs: callMs });
        this.acknowledged.push({ kind, name, revision: Number(header.revision) });
      } catch {
        // A write that has failed may or may not be stored.
        await pause(20);
      }
    }
  }
}

function requestFor(kind: Write['kind'], name: string): [method: string, request: object] {
  const value = Buffer.from(name);
  if (kind === 'document') return ['quorate.v1.ConfigService/Put', { namespace, key: name, value }];
  if (kind === 'key') return ['etcdserverpb.KV/Put', { key: value, value }];
  const instance = { namespace, service, id: name, address: '127.0.0.1', port: 9, metadata: { name } };
  return ['quorate.v1.RegistryService/Register', { instance, ttl_ms: 3_600_000 }];
}

/** Throws unless a member of this version has each write, at the revision that acknowledged it. */
export async function expectWritten(cluster: MixedCluster, member: string, writes: readonly Write[]): Promise<void> {
  const client = connect({ endpoints: cluster.address(member), timeoutMs: 60_000 });
  const found = new Set(await storedKeys(cluster.raw(member)));
  try {
    for await (const document of client.config.list(namespace))
      found.add(`${document.key} ${document.text()} ${document.revision}`);
    for (const { id, metadata, revision } of await client.registry.listInstances(namespace, service))
      found.add(`${id} ${metadata.name} ${revision}`);
  } finally {
    await client.close();
  }
  const lost = writes.filter(({ name, revision }) => !found.has(`${name} ${name} ${revision}`));
  expectEqual(lost, [], `the list of lost writes (${lost.length} of ${writes.length})`);
}

/** Throws unless a member of any version has an event for each write, at the revision that acknowledged it. */
export async function expectInHistory(raw: Raw, writes: readonly Write[]): Promise<void> {
  const { header } = await raw.callWithRetry<Written>('etcdserverpb.KV/Range', { key: Buffer.from('w') });
  const events = await historyOf(raw, 1, Number(header.revision));
  const found = new Set(events.map(([, key, , , revision]) => `${key.split('/').at(-1)} ${revision}`));
  const lost = writes.filter(({ name, revision }) => !found.has(`${name} ${revision}`));
  expectEqual(lost, [], `the list of lost writes (${lost.length} of ${writes.length})`);
}

/** The client has no API for raw keys. */
async function storedKeys(raw: Raw): Promise<string[]> {
  const range = { key: Buffer.from('w'), range_end: Buffer.from('x') };
  const { kvs } = await raw.callWithRetry<{ kvs: { key: Buffer; value: Buffer; mod_revision: string }[] }>(
    'etcdserverpb.KV/Range',
    range,
  );
  return kvs.map(({ key, value, mod_revision }) => `${key} ${value} ${mod_revision}`);
}
