/** Lists the cluster data that an export omits. */
import type { QuorateClient } from '../../client/index.js';
import { nodeRoot } from '../../core/model/agent-record.js';
import { HISTORY_ROOT } from '../../core/model/config-keys.js';
import { SCHEMA_ROOT } from '../../core/model/config-schema.js';
import { consulRoot, sessionRoot } from '../../core/model/consul-keys.js';
import { LAYERS_ROOT } from '../../core/model/layers.js';
import { NAMESPACE_ROOT } from '../../core/model/namespace-settings.js';
import { PROPOSAL_ROOT } from '../../core/model/proposal.js';
import {
  EVACUATION_ROOT,
  REGISTRY_ROOT,
  SERVICE_ROOT,
  STATUS_OVERRIDE_ROOT,
  WEIGHT_ROOT,
} from '../../core/model/registry-keys.js';
import { RELEASE_ROOT } from '../../core/model/releases/release.js';
import { ROOT_ROLE } from '../../core/model/users.js';
import { type EtcdServer, RejectionError } from '../../programs/import/etcd-server.js';
import { type KeyRange, rangeAfter, rangeOf } from '../../programs/import/key-range.js';
import { countKeys } from '../../programs/import/pages.js';
import { CommandExit, exitCodeOf } from '../../terminal/exit-codes.js';
import type { Exported } from './export-lines.js';

interface Source {
  readonly cluster: EtcdServer;
  readonly client: QuorateClient;
  readonly revision: string;
}

/** If neither prefix is set, the export covers the entire cluster. */
interface Scope {
  readonly prefix?: string;
  readonly documents?: string;
}

/** The name of a kind of data, and a function that counts it. */
type Kind = readonly [name: string, count: () => Promise<number>];

/** Yields lines for stderr. Kinds of data that the user lacks permission to count are listed separately. */
export async function* omissions(source: Source, scope: Scope, exported: Exported): AsyncGenerator<string> {
  yield* exported.leased.lines('omitted: keys attached to leases');
  yield* exported.secrets.lines('omitted: the values of secrets');
  const unchecked: string[] = [];
  for (const [name, count] of kindsOf(source, scope, exported)) {
    try {
      const found = await count();
      if (found > 0) yield `omitted: ${name} (${found})`;
    } catch (error) {
      // The export itself is complete, so a compaction must not make it fail here.
      if (!(error instanceof RejectionError) && exitCodeOf(error) !== CommandExit.DENIED) throw error;
      unchecked.push(name);
    }
  }
  // No API tells whether a ZooKeeper client has written a key.
  if (exported.hasZnodes) yield 'omitted, if ZooKeeper clients use these keys: ACLs, versions and counters of znodes';
  if (unchecked.length > 0) yield `omitted, if there are any (they could not be counted): ${unchecked.join('; ')}`;
}

function* kindsOf(
  { cluster, client: { auth, issuers, quotas, webhooks }, revision }: Source,
  { prefix, documents }: Scope,
  exported: Exported,
): Generator<Kind> {
  const inRange = async (range: KeyRange) => (await countKeys(cluster, range, revision)).count;
  const under =
    (root: string, carried = 0) =>
    async () =>
      (await inRange(rangeOf(root))) - carried;
  const isFullExport = prefix === undefined && documents === undefined;
  if (isFullExport || prefix !== undefined)
    yield ["Consul's flags and lock indexes of keys", under(`${consulRoot}item/${prefix ?? ''}`)];
  if (isFullExport || documents !== undefined) {
    const start = documents ?? '';
    // Some records are stored per namespace rather than per document.
    const [namespace = '', key] = start.split('/');
    const namespaces = key === undefined ? namespace : `${namespace}/`;
    const matching = rangeOf(NAMESPACE_ROOT + namespace);
    const settings = key === undefined ? matching : { ...matching, range_end: rangeAfter(matching, matching.key).key };
    yield ['other versions of documents', under(HISTORY_ROOT + start, exported.documents)];
    yield ['layers of documents, which are exported merged', under(LAYERS_ROOT + start)];
    yield ['schemas', under(SCHEMA_ROOT + namespaces)];
    yield ['namespace settings', async () => (await inRange(settings)) - exported.completeNamespaces];
    yield ['releases', under(RELEASE_ROOT + namespaces)];
    yield ['proposals and their changes', under(PROPOSAL_ROOT + namespaces)];
  }
  if (!isFullExport) return;
  yield ['service instances', under(REGISTRY_ROOT)];
  yield ['service settings', under(SERVICE_ROOT)];
  yield ['status overrides', under(STATUS_OVERRIDE_ROOT)];
  yield ['weight overrides', under(WEIGHT_ROOT)];
  yield ['evacuations', under(EVACUATION_ROOT)];
  yield ['Consul nodes', under(nodeRoot)];
  yield ['Consul sessions', under(sessionRoot)];
  yield ['quotas', async () => (await quotas.list()).length];
  yield ['webhooks', async () => (await webhooks.list()).length];
  yield ['issuers', async () => (await issuers.list()).length];
  yield ['users and their tokens', async () => (await auth.users()).length];
  yield [
    'roles',
    async () => (await auth.roles()).filter(({ name, grants }) => name !== ROOT_ROLE && grants.length > 0).length,
  ];
}
