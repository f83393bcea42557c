/** `quorate.v1.ProtectionService`. */
import { groupBy } from '../../../base/collections/group-by.js';
import { limits } from '../../../base/limits.js';
import { namesBelow, need } from '../../../core/model/grant.js';
import { syncNamespace } from '../../../core/model/registry-keys.js';
import { checkNamespace } from '../../../core/model/validate.js';
import type { Access } from '../../../server/call/access.js';
import { runAsync, waitUntilReadable } from '../../../server/call/async-call.js';
import { headerOf } from '../../../server/call/header.js';
import type { UnaryCall } from '../../../server/call/unary-call.js';
import { clusterReaders, type DocumentReader } from '../../../server/config/readers/cluster-readers.js';
import { protectionRow, type ReaderGroup } from '../../../server/config/readers/protection-row.js';
import { clusterConsumers } from '../../../server/peer-query/cluster-consumers.js';
import type { ServiceIndex } from '../../../server/registry/service-index.js';
import { examineAll } from '../../../server/releases/consumer-health.js';
import { inTurns } from '../../../server/releases/in-turns.js';
import type { ListProtectionRequest, ListProtectionResponseIn } from '../../../wire/proto/gen/quorate.js';
import type { ProtectionRow } from '../../../wire/proto/plain-protection.js';

const everyone = { who: { services: [], zones: [], versions: [], expressions: [] }, by: '' };

export function onListProtection(
  { namespace }: ListProtectionRequest,
  call: UnaryCall<ListProtectionResponseIn>,
  index: ServiceIndex,
): void {
  if (namespace !== '') checkNamespace(namespace);
  call.require(
    need.some(namespace ? need.documents('read', namespace, '') : { kind: 'config', verb: 'read', ...namesBelow('') }),
  );
  runAsync(call, async () => {
    await waitUntilReadable(call);
    const mayRead = (each: string, key: string) => call.permissions.allows(need.document('read', each, key));
    const { readers, silent, truncated } = await clusterReaders(call.replica, { namespace, withEnded: true }, mayRead);
    const groups = new Groups();
    for (const reader of readers)
      if (reader.kind !== 'consumer')
        groups.of(reader.kind, reader.kind === 'sync' ? reader.name : reader.namespace).readers.push(reader);
    const consumers = [
      ...groupBy(
        readers.filter(({ kind }) => kind === 'consumer'),
        (each) => each.namespace,
      ),
    ];
    const examined = await Promise.all(
      consumers.slice(0, limits.protectionNamespaces).map((each) => addConsumers(call, groups, ...each)),
    );
    for (const [path, { name, instances }] of (await index.current()).services) {
      const isListed = namespace === '' ? name.namespace !== syncNamespace : name.namespace === namespace;
      if (isListed && instances.size > 0 && call.permissions.allows(need.service('read', name.namespace, name.service)))
        groups.of('service', path).isPortless = [...instances.values()].every(({ port }) => port === 0);
    }
    const sorted = groups.sorted();
    const rows: ProtectionRow[] = [];
    await inTurns(
      sorted.slice(0, limits.protectionRows),
      (group) => rows.push(protectionRow(call.machine, group)),
      ({ readers: [first] }) => 1 + [...(first?.keyLists ?? [])].reduce((sum, keys) => sum + keys.length, 0),
    );
    call.reply({
      header: headerOf(call.replica, call.revision),
      rows: rows.map((row) => ({
        ...row,
        documents: [...row.documents],
        policies: [...row.policies],
        signals: [...row.signals],
        outcomes: row.outcomes?.slice(),
      })),
      silent: [...new Set([...silent, ...examined.flatMap((each) => each.silent)])],
      truncated:
        truncated ||
        rows.length < sorted.length ||
        examined.length < consumers.length ||
        examined.some(({ tooMany }) => tooMany),
    });
  });
}

/** Finds the services and signals of a namespace's consumers in the same way as a release does. */
async function addConsumers(call: Access, groups: Groups, namespace: string, readers: readonly DocumentReader[]) {
  const keys = [...new Set([...new Set(readers.flatMap(({ keyLists }) => [...keyLists]))].flat())];
  const { followers, ...coverage } = await clusterConsumers(call.replica).candidates({
    namespace,
    keys,
    salt: '',
    step: everyone,
  });
  const byName = new Map(readers.map((each) => [each.name, each]));
  for (const consumer of await examineAll(call, { id: call.revision + 1 }, followers)) {
    const reader = byName.get(consumer.name);
    if (!reader) continue;
    const own = consumer.job
      ? [groups.of('job', consumer.name)]
      : consumer.services.map((service) => groups.of('service', service));
    for (const group of own.length > 0 ? own : [groups.of('consumers', namespace)]) {
      group.readers.push(reader);
      group.consumers.push(consumer);
    }
  }
  if (coverage.unnamedJobs?.length) {
    for (const { name } of followers) byName.delete(name);
    for (const run of byName.values()) groups.of('unnamed jobs', namespace).readers.push(run);
  }
  return coverage;
}

class Groups {
  private readonly byId = new Map<string, ReaderGroup>();

  of(kind: ReaderGroup['kind'], name: string): ReaderGroup {
    const id = `${name} ${kind}`;
    const group = this.byId.get(id) ?? { kind, name, readers: [], consumers: [] };
    this.byId.set(id, group);
    return group;
  }

  sorted(): ReaderGroup[] {
    const isIdle = ({ readers }: ReaderGroup) => Number(readers.length === 0);
    return [...this.byId]
      .sort(([a, one], [b, other]) => isIdle(one) - isIdle(other) || (a < b ? -1 : 1))
      .map(([, group]) => group);
  }
}
