/** What people can see of the cluster, as one value for each subject, such as `document default/a`. */
import { decodeJson } from '../../../../src/base/bytes.js';
import type { Key } from '../../../../src/base/ids.js';
import { prefixEnd } from '../../../../src/base/ranges.js';
import { rangeQuery } from '../../../../src/core/machine/kv/range-query.js';
import type { StateMachine } from '../../../../src/core/machine/state-machine.js';
import type { ChangeEntry } from '../../../../src/core/model/change-entry.js';
import { settingsFromVersion } from '../../../../src/core/model/service-settings.js';

export type State = ReadonlyMap<string, string>;

export const namespaces = ['default', 'shared'];

interface Instance {
  readonly status?: string;
  readonly mark?: { readonly status: string };
  readonly weight?: number;
  readonly weightOverride?: object;
  readonly nacos?: { readonly update?: { readonly weight?: number } };
  readonly metadata?: { readonly n?: string };
  readonly agent?: { readonly nodeFault?: string };
}

export function stateOf(machine: StateMachine): State {
  const state = new Map<string, string>();
  const set = (subject: string, value: unknown) => value && state.set(subject, JSON.stringify(value));
  const records = (directory: string) => {
    const root = `/quorate/${directory}/` as Key;
    const query = rangeQuery(root, prefixEnd(root), { revision: machine.revision, limit: 0, keysOnly: false });
    return machine.range(query).items.map((item) => [item.key.slice(root.length), item] as const);
  };
  for (const [name, { value }] of records('config')) set(`document ${name}`, Buffer.from(value).toString());
  for (const [name, { value }] of records('schema')) set(`schema ${name}`, decodeJson(value));
  for (const [name, { value }] of records('nacos-service'))
    set(`threshold ${name}`, decodeJson<{ protectThreshold: number }>(value).protectThreshold);
  for (const [name, record] of records('service')) {
    const { minDrainMs, routing } = settingsFromVersion('', '', record);
    set(`settings ${name} minDrainMs`, minDrainMs);
    set(`settings ${name} hashHeader`, routing?.hashHeader);
  }
  for (const [name, { value }] of records('registry')) {
    const { status = 'UP', mark, weight, weightOverride, nacos, metadata, agent } = decodeJson<Instance>(value);
    set(`instance ${name}`, true);
    set(`status ${name}`, status !== 'UP' && [status, mark?.status]);
    set(`weight ${name}`, weightOverride && weight);
    set(`edits ${name}`, metadata?.n ?? nacos?.update?.weight);
    set(`maintenance ${name}`, agent?.nodeFault);
  }
  for (const namespace of namespaces) {
    const { checkForm, policies = [], freeze } = machine.rules.settingsOf(namespace);
    set(`policy ${namespace} checkForm`, checkForm);
    for (const { pattern, bakeMs } of policies) set(`policy ${namespace} ${pattern}`, bakeMs);
    set(`freeze ${namespace}`, freeze);
    for (const { id, state: phase, admissions } of machine.releases.open(namespace))
      set(`release ${namespace}/${id}`, [phase, admissions.length]);
  }
  const history = machine.configHistory('default', 'old', 0, 100);
  set('history default/old', history.length > 0);
  set(
    'redaction default/old',
    history.some(({ forgotten }) => forgotten),
  );
  const { auth, quotas, webhooks } = machine;
  for (const { name, roles } of auth.users.all()) set(`access ${name}`, roles);
  for (const { name, grants } of auth.roles.all()) set(`access ${name}`, grants);
  for (const { user, name } of auth.tokens.all()) set(`access ${user}/${name}`, true);
  for (const { name, maxLifetimeMs } of auth.issuers.all()) set(`issuer ${name}`, maxLifetimeMs);
  for (const { name, limits } of quotas.all()) set(`quota ${name}`, limits);
  for (const { name } of webhooks.all) set(`webhook ${name}`, true);
  return state;
}

export function changedSubjects(before: State, after: State): string[] {
  return [...new Set([...before.keys(), ...after.keys()])].filter((each) => before.get(each) !== after.get(each));
}

export function partsOf(subject: string) {
  const [type = '', name = ''] = subject.split(' ');
  return { type, name, namespace: name.split('/')[0] ?? '' };
}

/** The kinds of entries that can report a subject, where they differ from its type. */
const kindsOf: Readonly<Record<string, readonly string[]>> = {
  schema: ['policy'],
  threshold: ['nacos'],
  redaction: ['history'],
  status: ['drain', 'override', 'instance', 'failover'],
  weight: ['override'],
  edits: ['instance'],
  maintenance: ['maintenance', 'instance'],
};

export function isAbout(entry: ChangeEntry, subject: string): boolean {
  const { type, name } = partsOf(subject);
  return (kindsOf[type] ?? [type]).includes(entry.kind) && `${name}/`.startsWith(`${nameIn(entry)}/`);
}

function nameIn(entry: ChangeEntry): string {
  const { namespace } = entry;
  if ('service' in entry) return `${namespace}/${entry.service}${'instance' in entry ? `/${entry.instance}` : ''}`;
  if ('key' in entry) return `${namespace}/${entry.key}`;
  if ('pattern' in entry) return `${namespace}/${entry.pattern}`;
  if (entry.kind === 'release') return `${namespace}/${entry.release}`;
  return 'name' in entry ? entry.name : namespace;
}
