/** Describes how well releases protect one group of readers, and picks the most useful improvement. */
import { limits } from '../../../base/limits.js';
import type { StateMachine } from '../../../core/machine/state-machine.js';
import { type DocumentName, fullName } from '../../../core/model/config-keys.js';
import type { ReleasePolicy } from '../../../core/model/releases/policy.js';
import type { ProtectionRow } from '../../../wire/proto/plain-protection.js';
import type { ExaminedConsumer } from '../../releases/consumer-health.js';
import type { DocumentReader } from './cluster-readers.js';
import { hasInstances } from './unwatched.js';

export interface ReaderGroup {
  readonly kind: 'service' | 'consumers' | 'anonymous' | 'sync' | 'job' | 'unnamed jobs';
  readonly name: string;
  readonly readers: DocumentReader[];
  /** Empty unless the readers can be canaries. */
  readonly consumers: ExaminedConsumer[];
  /** True for a service whose instances are all registered without a port. */
  isPortless?: boolean;
}

interface Rules {
  /** The documents without a policy. */
  readonly open: readonly DocumentName[];
  /** By `namespace/pattern`. */
  readonly policies: ReadonlyMap<string, ReleasePolicy>;
}

export function protectionRow(machine: StateMachine, group: ReaderGroup): ProtectionRow {
  const documents = documentsOf(group);
  const rules = rulesOf(machine, documents);
  const signals = signalsOf(group, rules);
  return {
    kind: group.kind,
    name: group.name,
    readers: new Set(group.readers.map(({ name }) => name)).size,
    documents: documents.slice(0, limits.protectionDocuments).map(fullName),
    documentCount: documents.length,
    policies: [...rules.policies.keys()].sort(),
    withoutPolicy: rules.open.length,
    signals,
    outcomes: outcomesOf(group),
    nextStep: nextStepOf(machine, group, rules, signals) ?? '',
  };
}

function documentsOf({ readers }: ReaderGroup): DocumentName[] {
  const lists = new Map(
    readers.flatMap(({ namespace, keyLists }) => [...keyLists].map((keys) => [keys, namespace] as const)),
  );
  const byName = new Map<string, DocumentName>();
  for (const [keys, namespace] of lists) for (const key of keys) byName.set(`${namespace}/${key}`, { namespace, key });
  return [...byName].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, document]) => document);
}

function rulesOf({ rules }: StateMachine, documents: readonly DocumentName[]): Rules {
  const open: DocumentName[] = [];
  const policies = new Map<string, ReleasePolicy>();
  for (const document of documents) {
    const policy = rules.policyOf(document);
    if (policy) policies.set(`${document.namespace}/${policy.pattern}`, policy);
    else open.push(document);
  }
  return { open, policies };
}

/** Metrics count only if every document has a condition. */
function signalsOf({ consumers }: ReaderGroup, { open, policies }: Rules): string[] {
  if (consumers.length === 0) return [];
  return [
    consumers.some(({ calls }) => calls > 0) && 'requests',
    open.length === 0 && [...policies.values()].every(({ conditions }) => conditions.length > 0) && 'metrics',
    consumers.some(({ job }) => job?.hasSignal) && 'job runs',
    consumers.some(({ detectionMs }) => detectionMs > 0) && 'health check',
  ].filter((each) => typeof each === 'string');
}

/** Any consumer can become the canary, so the one that reports least decides. */
function outcomesOf({ consumers }: ReaderGroup): string[] {
  const reporting = consumers.filter(({ calls }) => calls > 0);
  if (reporting.length === 0) return [];
  return reporting.every(({ outcomes }) => outcomes) ? ['failed', 'refused', 'hung', 'duration'] : ['failed'];
}

function nextStepOf(machine: StateMachine, group: ReaderGroup, { open, policies }: Rules, signals: readonly string[]) {
  const { kind, readers } = group;
  const [reader] = readers;
  if (!reader) return 'if it reads documents, give it a consumer identity';
  if (kind === 'anonymous') return 'give these readers a consumer identity, so that they can be canaries';
  if (kind === 'unnamed jobs')
    return 'set QUORATE_CONSUMER to the same name in every run, so that a run can be a canary';
  if (open[0]) return `require releases: quorate config policy put ${open[0].namespace} --require-release`;
  const add = (option: string, hasIt: (policy: ReleasePolicy) => boolean | undefined) => {
    const [name] = [...policies].find(([, policy]) => !hasIt(policy)) ?? [];
    return name && `add ${option} to the policy ${name}`;
  };
  const required = add('--require-release', ({ requireRelease }) => requireRelease);
  const baked = add('--bake', ({ bakeMs }) => bakeMs > 0);
  if (kind === 'sync') {
    const exported = hasInstances(machine, reader)
      ? undefined
      : "export its pods' Services, so that bake time can watch them";
    return required ?? baked ?? exported ?? 'use the sidecar, so that single pods can be canaries';
  }
  return (
    required ?? signalStep(group, signals) ?? add('--require-traffic', ({ requireTraffic }) => requireTraffic) ?? baked
  );
}

function signalStep(
  { kind, name, consumers, isPortless }: ReaderGroup,
  signals: readonly string[],
): string | undefined {
  if (kind === 'job')
    return signals.length > 0 ? undefined : 'report how each run ends, or start it with quorate run --job';
  if (signals.includes('metrics')) return undefined;
  const blind = consumers.filter(({ hasSignal }) => !hasSignal);
  if (blind.length > 0 && isPortless) return 'count its work as requests, or add a --condition to the policy';
  if (blind.some(({ instances }) => instances.length === 0))
    return 'count its work as requests or, if it is a server, name its "service" and "instance" in its consumer identity';
  if (blind.length > 0) return `add a health check: quorate service set ${name} --check http/health`;
  return signals.includes('requests') ? undefined : 'report requests and errors, or add a --condition to the policy';
}
