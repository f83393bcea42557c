/**
 * Validating readers for stored Consul services, nodes and checks.
 *
 * An invalid field is converted or dropped, and the rest of the record keeps working. If the field is essential (the
 * address of a service, the target of a check), the service or check gets a `problem` and is read as critical. The
 * `problem` is stored when the record is next written, so it lasts until the record is registered again.
 */

import type { AgentRecord, CheckDefinition, CheckRecord, NodeRecord } from './agent-record.js';
import { withoutLogins } from './check-secrets.js';
import { printableId, StoredFields } from './stored-fields.js';

/** Go's largest `time.Duration`, about 292 years. */
export const maxDurationMs = 2 ** 63 / 1e6;
export const minIntervalMs = 1_000;
export const defaultTimeoutMs = 10_000;
/** The weight of a DNS SRV record is a 16-bit number. */
const maxWeight = 65_535;

/** The fields of an instance's JSON that are set by, or derived from, a Consul request. */
export interface AgentInstance {
  readonly agent: AgentRecord;
  readonly address: string;
  readonly weight: number | undefined;
  readonly metadata: Readonly<Record<string, string>> | undefined;
  /** Present only if an invalid field makes the instance fail regardless of its stored health. */
  readonly health?: 'FAILING';
  readonly healthReason: string | undefined;
}

/** Returns undefined if the instance was not registered through Consul's API. */
export function readAgentInstance(instance: StoredFields): AgentInstance | undefined {
  const fields = instance.object('agent');
  if (!fields) return undefined;
  const address = instance.raw('address');
  const agent = readAgent(fields, instance.problemUnlessText('address'));
  const problem = agent.problem ?? agent.checks?.find((check) => check.problem !== undefined)?.problem;
  return {
    agent,
    address: typeof address === 'string' ? (instance.text('address') ?? '') : '',
    // The weight derives from the Consul weights, whose problems are already recorded, so do not record them twice.
    weight: new StoredFields({ weight: instance.raw('weight') }).integer('weight', 0, maxWeight),
    metadata: instance.textMap('metadata'),
    ...(problem !== undefined && { health: 'FAILING' }),
    healthReason: problem === undefined ? outputText(instance, 'healthReason') : problemOutput(problem),
  };
}

export function problemOutput(problem: string): string {
  return `Invalid stored record: ${problem}. Register it again or deregister it.`;
}

function readAgent(fields: StoredFields, addressProblem: string | undefined): AgentRecord {
  const [node, address] = [fields.raw('node'), fields.raw('address')];
  const weights = fields.object('weights');
  return {
    node: fields.requiredText('node') ?? nameInKeys(node),
    id: fields.requiredText('id') ?? printableId(fields.raw('id')),
    name: fields.requiredText('name') ?? printableId(fields.raw('name')),
    address: typeof address === 'string' ? fields.text('address') : undefined,
    ports: fields.objects('ports')?.map((entry) => ({
      name: entry.requiredText('name') ?? '',
      port: entry.integer('port', 0, 65_535) ?? 0,
      isDefault: entry.flag('isDefault'),
    })),
    tags: fields.texts('tags'),
    taggedAddresses: fields.map('taggedAddresses', (entries, tag) => {
      const entry = entries.object(tag);
      return entry && { address: entry.text('address') ?? '', port: entry.integer('port') ?? 0 };
    }),
    weights: weights && {
      passing: weights.integer('passing', 0, maxWeight) ?? 1,
      warning: weights.integer('warning', 0, maxWeight) ?? 1,
    },
    enableTagOverride: fields.flag('enableTagOverride'),
    kind: fields.text('kind'),
    checks: fields.objects('checks')?.map(readCheck),
    nodeFault: outputText(fields, 'nodeFault'),
    heldUntilMs: fields.number('heldUntilMs'),
    problem:
      storedProblem(fields) ??
      fields.problemUnlessText('address') ??
      addressProblem ??
      // An unreadable check list makes the service critical, because nothing is known about its health.
      (Array.isArray(fields.raw('checks') ?? []) ? undefined : fields.report('checks', 'an array')),
  };
}

/** @param name the node name from the key, which is what lookups use */
export function readNode(fields: StoredFields, name: string): NodeRecord {
  const problem = storedProblem(fields) ?? fields.problemUnlessText('address');
  fields.requiredText('name');
  const agent = fields.object('agent');
  return {
    name,
    address: problem === undefined ? (fields.requiredText('address') ?? '') : '',
    external: fields.flag('external'),
    id: fields.text('id'),
    meta: fields.textMap('meta'),
    taggedAddresses: fields.textMap('taggedAddresses'),
    checks: fields.objects('checks')?.map(readCheck),
    agent: agent && { services: agent.texts('services') ?? [], checks: agent.texts('checks') ?? [] },
    problem,
  };
}

export function readCheck(fields: StoredFields): CheckRecord {
  const hasId = typeof fields.raw('id') === 'string';
  const id = fields.requiredText('id') ?? printableId(fields.raw('id'));
  const name = fields.requiredText('name') ?? id;
  const notes = fields.text('notes');
  const changedAtMs = fields.number('changedAtMs') ?? 0;
  const reportedAtMs = fields.number('reportedAtMs');
  const definitionFields = fields.object('definition');
  const definition = definitionFields && readDefinition(definitionFields);
  const known = storedProblem(fields);
  const problem =
    known ??
    (hasId ? undefined : fields.report('id', 'a string')) ??
    (typeof definition === 'string' ? definition : undefined);
  if (problem === undefined && typeof definition !== 'string') {
    const output = definition?.http === undefined ? fields.text('output') : outputText(fields, 'output');
    return { id, name, status: readStatus(fields), notes, definition, output, changedAtMs, reportedAtMs };
  }
  return {
    id,
    name,
    status: 'critical',
    notes,
    // An empty definition rather than none, so that a member schedules the broken check and stores its critical status.
    definition: {},
    output: problemOutput(problem ?? ''),
    changedAtMs,
    reportedAtMs: known === undefined ? undefined : reportedAtMs,
    problem,
  };
}

/**
 * Reads a check's output with URL credentials redacted. Version 0.2.0 copied an HTTP check's URL into it, including the
 * password.
 */
function outputText(fields: StoredFields, name: string): string | undefined {
  const text = fields.text(name);
  return text && withoutLogins(text);
}

function readStatus(fields: StoredFields): CheckRecord['status'] {
  const status = fields.raw('status');
  if (status === 'passing' || status === 'warning' || status === 'critical') return status;
  fields.report('status', 'passing, warning or critical');
  return 'critical';
}

const targets = ['http', 'tcp', 'udp', 'grpc', 'h2ping', 'aliasNode', 'aliasService'];
const httpTargets = [...targets, 'method', 'body'];

/** Returns a description of the problem instead of a definition if the check cannot be run. */
function readDefinition(fields: StoredFields): CheckDefinition | string {
  for (const name of fields.raw('http') === undefined ? targets : httpTargets) {
    const problem = fields.problemUnlessText(name);
    if (problem !== undefined) return problem;
  }
  for (const name of ['ttlMs', 'intervalMs'])
    if (fields.raw(name) !== undefined && duration(fields, name) === undefined)
      return fields.report(name, 'a positive duration');
  const intervalMs = duration(fields, 'intervalMs');
  return {
    ttlMs: duration(fields, 'ttlMs'),
    http: fields.text('http'),
    method: fields.text('method'),
    header: fields.map('header', (entries, name) => entries.texts(name)),
    body: fields.text('body'),
    tcp: fields.text('tcp'),
    udp: fields.text('udp'),
    grpc: fields.text('grpc'),
    h2ping: fields.text('h2ping'),
    script: fields.flag('script'),
    tls: fields.flag('tls'),
    strictTls: fields.flag('strictTls'),
    tlsServerName: fields.text('tlsServerName'),
    tlsSkipVerify: fields.flag('tlsSkipVerify'),
    disableRedirects: fields.flag('disableRedirects'),
    aliasNode: fields.text('aliasNode'),
    aliasService: fields.text('aliasService'),
    intervalMs: intervalMs && Math.max(minIntervalMs, intervalMs),
    timeoutMs: intervalMs && (duration(fields, 'timeoutMs') ?? defaultTimeoutMs),
    successBeforePassing: fields.number('successBeforePassing'),
    failuresBeforeWarning: fields.number('failuresBeforeWarning'),
    failuresBeforeCritical: fields.number('failuresBeforeCritical'),
    deregisterAfterMs: duration(fields, 'deregisterAfterMs'),
  };
}

function duration(fields: StoredFields, name: string): number | undefined {
  const ms = fields.number(name);
  return ms !== undefined && ms > 0 ? Math.min(ms, maxDurationMs) : undefined;
}

function storedProblem(fields: StoredFields): string | undefined {
  const problem = fields.text('problem');
  if (problem !== undefined) fields.problems.push(problem);
  return problem;
}

/**
 * Returns a name as it appears in keys. Version 0.2.0 built keys with `Buffer.from(name)`, which reads an array as
 * bytes.
 */
function nameInKeys(name: unknown): string {
  if (!Array.isArray(name)) return printableId(name);
  return Buffer.from(name.map((each) => (typeof each === 'object' ? 0 : Number(each)))).toString();
}
