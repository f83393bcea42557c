/** Recounts usage from the stored records, independently of the state machine's counters and key layout code. */

import { ANONYMOUS, type Principal } from '../../../../src/base/ids.js';
import { memoryOfKey } from '../../../../src/core/machine/footprint.js';
import type { StorageUsageView } from '../../../../src/core/machine/quotas/storage-usage.js';
import type { StateMachine } from '../../../../src/core/machine/state-machine.js';
import type { KeyVersion } from '../../../../src/core/model/key-version.js';
import type { MemoryReader } from '../memory-reader.js';

const none = {
  liveBytes: 0,
  historyBytes: 0,
  compactableBytes: 0,
  keys: 0,
  documents: 0,
  instances: 0,
  memoryBytes: 0,
  ofServices: 0,
};
type Counts = typeof none;

interface Counted {
  readonly namespace: string;
  readonly name: string;
  readonly counts: Partial<Counts>;
}

const named = /^\/quorate\/(config|history|layers|schema|registry|service|guard|mark|passing)\/([^/]+)\/(.*)$/s;
const unnamed = /^\/quorate\/(namespace|purged|proposal|release|judgement|secret)\/([^/]+)/;

function counted({ key, value }: KeyVersion, isLive: boolean): Counted {
  const [, type, namespace = '', path = ''] = named.exec(key) ?? unnamed.exec(key) ?? [];
  const raw = key.replace(/^\/quorate\/consul\/(?:item|lock|delay)\//, '');
  const name = type === undefined ? raw : type === 'history' ? path.slice(0, -11) : path;
  const bytes = 128 + key.length + value.length;
  const ofServices = /^\/quorate\/(registry|service|guard|mark|passing|consul)\//.test(raw) ? bytes : 0;
  if (!isLive) return { namespace, name, counts: { historyBytes: bytes, compactableBytes: bytes, ofServices } };
  if (type === 'history') return { namespace, name, counts: { historyBytes: bytes, memoryBytes: memoryOfKey(key) } };
  const kinds = {
    keys: +!key.startsWith('/quorate/'),
    documents: +(type === 'config'),
    instances: +(type === 'registry'),
  };
  return { namespace, name, counts: { liveBytes: bytes, memoryBytes: memoryOfKey(key), ...kinds } };
}

function sum(all: readonly Counted[]): Counts {
  const total = { ...none };
  for (const { counts } of all)
    for (const field of Object.keys(none) as (keyof Counts)[]) total[field] += counts[field] ?? 0;
  return total;
}

/** Returns a message for each counter that differs from the recount. */
export function miscounts(machine: StateMachine, stored: MemoryReader): string[] {
  const versions = stored.records().flatMap((record) => (record.kind === 'version' ? [record.version] : []));
  const newest = new Map(versions.map((version) => [version.key, version]));
  const live = new Set([...newest.values()].filter(({ deleted }) => !deleted));
  const all = versions.map((version) => counted(version, live.has(version)));
  for (const [name, { acl }] of stored.znodes) {
    const entries = acl.length === 1 && acl[0]?.scheme === 'world' ? [] : acl;
    for (const { scheme, id } of entries)
      all.push({ namespace: '', name, counts: { liveBytes: 128 + scheme.length + id.length } });
  }
  const under = (namespace: string, prefix: string) =>
    sum(all.filter((each) => each.namespace === namespace && each.name.startsWith(prefix)));
  const found: string[] = [];
  const compare = (what: string, actual: object | undefined, expected: object): void => {
    const [a, b] = [actual ?? none, expected].map((each) => JSON.stringify(Object.entries(each).sort()));
    if (a !== b) found.push(`${what} is counted as ${a}, but the records add up to ${b}`);
  };

  const compareUsage = (what: string, usage: StorageUsageView | undefined, expected: Counts): void =>
    compare(what, usage && { ...usage, ofServices: usage.compactableIn('services') }, expected);

  const { namespaces, segments } = machine.usage;
  for (const namespace of new Set([...namespaces.keys(), ...all.map((each) => each.namespace)]))
    if (namespace !== '') compareUsage(`namespace ${namespace}`, namespaces.get(namespace), under(namespace, ''));
  for (const [segment, usage] of segments.listed) compareUsage(`segment ${segment}`, usage, under('', segment));
  const isListed = (name: string) => [...segments.listed.keys()].some((segment) => name.startsWith(segment));
  compareUsage(
    'the rest',
    segments.other,
    sum(all.filter(({ namespace, name }) => namespace === '' && !isListed(name))),
  );
  for (const quota of machine.quotas.all()) {
    const [namespace = '', ...path] = quota.name.split('/');
    const usage = machine.quotas.usageOfStorage(quota);
    if (quota.scope === 'namespace') compareUsage(quota.name, usage, under(namespace, path.join('/')));
    if (quota.scope === 'prefix')
      compareUsage(quota.name, usage, under('', Buffer.from(quota.name).toString('latin1')));
  }
  for (const user of [ANONYMOUS, ...machine.auth.users.all().map(({ id }) => id)])
    compare(`user ${user}`, machine.quotas.usageOfUser(user), recountUser(user, stored, [...live]));
  return found;
}

function recountUser(user: Principal, stored: MemoryReader, live: readonly KeyVersion[]) {
  const leases = new Map(
    [...stored.leases].filter(([, { ofMachine, owner, creator }]) => !ofMachine && (owner ?? creator ?? 0) === user),
  );
  const ofConsul = live.filter(({ key, lease }) => key.startsWith('/quorate/consul/session/') && leases.has(lease));
  const proposals = live
    .filter(({ key }) => /^\/quorate\/proposal\/[^/]+\/\d+$/.test(key))
    .map(({ value }) => JSON.parse(Buffer.from(value).toString()) as { state: string; authors: { id: number }[] })
    .filter(({ state, authors }) => /WAITING|OUTDATED|TEMPORARY/.test(state) && (authors.at(-1)?.id ?? 0) === user);
  const sessions = ofConsul.length + [...leases.values()].filter(({ session }) => session).length;
  return { leases: leases.size, sessions, proposals: proposals.length };
}
