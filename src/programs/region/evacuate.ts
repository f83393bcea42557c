/** The operator's part in an evacuation and its end. It needs only the local cluster: the sync checks the source. */
import { concurrently } from '../../base/async/concurrently.js';
import { pause } from '../../base/async/timers.js';
import { capacityOf } from '../../base/registry/capacity.js';
import { isRemote } from '../../base/registry/origin.js';
import { activeOf } from '../../base/registry/replicas.js';
import type { Drained } from '../../client/registry/drain.js';
import type { Instance } from '../../client/registry/instance.js';
import { covers, type Evacuation } from '../../core/model/evacuation.js';
import { syncNamespace } from '../../core/model/registry-keys.js';
import { matchesText, overlaps, type Pattern, patternText } from '../../core/model/service-pattern.js';
import { CommandError, CommandExit } from '../../terminal/exit-codes.js';
import { escapeControls } from '../../terminal/output/table.js';
import type { Session } from '../../terminal/session.js';
import { untilNone } from '../reconcile/leftovers.js';
import { instancesOf } from './copies.js';
import { newestOf } from './drain.js';
import { awaitConsumers, getRegion, setEvacuation } from './region-client.js';
import { ready, replicasOf, reportOf } from './replica-report.js';

type Cluster = Pick<Session, 'client' | 'connection'>;

interface ReturnOptions {
  /** The sync's name. */
  readonly name?: string | undefined;
  readonly services?: readonly Pattern[] | undefined;
  readonly reason?: string | undefined;
  readonly operatorName: string;
}

interface EvacuateOptions extends ReturnOptions {
  readonly exclude?: readonly Pattern[] | undefined;
}

export interface EvacuatedService {
  readonly service: string;
  readonly local: number;
  /** The local instances that are still UP, because no remote one is usable. */
  readonly remaining: number;
  readonly remote: number;
  /** Absent if no local instance was withdrawn. */
  readonly drained?: Drained | undefined;
}

/** Outlasts a takeover by the standby. */
const verdictMs = 45_000;
/** A large service takes several log entries to withdraw. */
const settleMs = 5_000;
const pollMs = 200;

function refusal(text: string): CommandError {
  return new CommandError(escapeControls(text), CommandExit.PRECONDITION);
}

/**
 * Resolves once the consumers have left the local instances, or their time is up. Repeating it only waits again.
 * @throws CommandError if the other region cannot serve. No local instance has changed then.
 */
export async function evacuate(
  cluster: Cluster,
  options: EvacuateOptions,
  signal: AbortSignal,
): Promise<{ region: string; patterns: string[]; services: EvacuatedService[] }> {
  const { connection } = cluster;
  const { operatorName, reason } = options;
  const replica = await activeReplica(cluster, options.name);
  const scope = scopeOf(replica, options);
  const { region, patterns, excluded } = scope;
  const missing = notStarted(scope, (await getRegion(connection)).evacuations);
  if (missing.length > 0) {
    for (const each of options.services ?? [])
      if (missing.includes(patternText(each))) await assertMatches(cluster, each, excluded);
    const fields = { patterns: missing, operatorName, reason };
    const revision = await setEvacuation(connection, 'request', { ...fields, excluded, region });
    try {
      await untilReady(cluster, region, revision, signal);
    } catch (error) {
      // If this fails too, the request expires.
      await setEvacuation(connection, 'cancel', { ...fields, revision }).catch(() => {});
      throw error;
    }
    await setEvacuation(connection, 'start', { ...fields, revision });
  }
  const { evacuations, services = [] } = await getRegion(connection, { withServices: true });
  if (notStarted(scope, evacuations).length > 0)
    throw refusal('another command has ended or replaced the evacuation: see "quorate region status"');
  const moved = services.filter((path) => patterns.some((pattern) => covers({ pattern, excluded }, path)));
  return { region, patterns, services: await concurrently(moved, (path) => untilDrained(cluster, path, signal)) };
}

/** Lists the services that no evacuation covers and that have a local instance that is UP, among those that the caller may read. */
export async function servedLocally({ client, connection }: Cluster): Promise<string[]> {
  const { evacuations, services: withRemote = [] } = await getRegion(connection, { withServices: true });
  const namespaces = (await client.config.namespaces()).filter(
    ({ name, services }) => services > 0 && name !== syncNamespace,
  );
  const listed = await concurrently(namespaces, async ({ name: namespace }) =>
    (await client.registry.listServices(namespace)).flatMap(({ name, up }) => (up > 0 ? `${namespace}/${name}` : [])),
  );
  const left = listed.flat().filter((path) => !evacuations.some((each) => each.started && covers(each, path)));
  const hasLocal = async (path: string) =>
    !withRemote.includes(path) ||
    (await instancesOf(client.registry, path)).some((each) => !isRemote(each) && each.status === 'UP');
  return (await concurrently(left, async (path) => ((await hasLocal(path)) ? [path] : []))).flat().sort();
}

async function activeReplica({ client: { registry } }: Cluster, name: string | undefined): Promise<Instance> {
  const names = name ? [name] : (await registry.listServices(syncNamespace)).map((each) => each.name);
  const syncs = (await concurrently(names, (each) => replicasOf(registry, each))).filter(({ length }) => length > 0);
  if (syncs.length > 1)
    throw refusal(`several syncs are running: choose ${syncs.map(([each]) => each?.service).join(' or ')} with --name`);
  const [replicas] = syncs;
  if (!replicas)
    throw refusal(`no region sync ${name ? `named ${name} ` : ''}is running: start one with "quorate region sync"`);
  const active = activeOf(replicas);
  if (!active) throw refusal('the sync cannot reach the other region: see "quorate region status"');
  return active;
}

function scopeOf(replica: Instance, { services, exclude = [] }: EvacuateOptions) {
  const report = reportOf(replica);
  const synced = report.patterns.map(patternText);
  const skipped = report.excluded.map(patternText);
  const isWithin = (texts: readonly string[], pattern: string) => texts.some((each) => matchesText(each, pattern));
  const stray = services?.map(patternText).find((each) => !isWithin(synced, each) || isWithin(skipped, each));
  if (stray) throw refusal(`the sync ${replica.service} does not select ${stray}: see "quorate region status"`);
  const excluded = [...new Set([...skipped, ...exclude.map(patternText)])].sort();
  return { region: replica.service, patterns: services?.map(patternText) ?? synced, excluded };
}

/** @throws CommandError if a pattern is evacuated with other options, which a new request would not change */
function notStarted(
  { region, patterns, excluded }: ReturnType<typeof scopeOf>,
  stored: readonly Evacuation[],
): string[] {
  return patterns.filter((pattern) => {
    const known = stored.find((each) => each.started && each.pattern === pattern);
    const wanted = excluded.filter((each) => overlaps(each, pattern));
    if (known && (known.region !== region || known.excluded.join() !== wanted.join()))
      throw refusal(
        `${pattern} is already evacuated to region ${known.region} with other options: add services with --services, or run "quorate region return" first`,
      );
    return !known;
  });
}

/** A misspelled pattern must not pass for a finished evacuation. */
async function assertMatches({ client }: Cluster, given: Pattern, excluded: readonly string[]): Promise<void> {
  const pattern = patternText(given);
  const services = await client.registry.listServices(given.namespace);
  if (!services.some(({ name }) => covers({ pattern, excluded }, `${given.namespace}/${name}`)))
    throw refusal(`nothing was evacuated, because ${pattern} matches no service here: check --services`);
}

async function untilReady({ client }: Cluster, name: string, revision: number, signal: AbortSignal): Promise<void> {
  const deadline = performance.now() + verdictMs;
  for (;;) {
    const active = activeOf(await replicasOf(client.registry, name, { signal }));
    if (!active) throw refusal(`nothing was evacuated, because the sync has stopped or cannot reach region ${name}`);
    const { verdicts, problem } = reportOf(active);
    const verdict = verdicts.get(revision);
    if (verdict === ready) return;
    if (verdict !== undefined)
      throw refusal(
        `nothing was evacuated, because region ${name} cannot serve ${verdict}. To leave a service here, use --exclude`,
      );
    if (performance.now() >= deadline)
      throw refusal(
        `nothing was evacuated, because the sync has not listed the instances of region ${name}: ${problem || 'check its log'}`,
      );
    await pause(pollMs, signal);
  }
}

async function untilDrained(
  { client, connection }: Cluster,
  service: string,
  signal: AbortSignal,
): Promise<EvacuatedService> {
  let all: readonly Instance[] = [];
  const stillUp = async () => {
    all = await instancesOf(client.registry, service, { signal });
    return all.filter((each) => !isRemote(each) && each.status === 'UP');
  };
  const { length: remaining } = await untilNone(stillUp, settleMs, signal);
  const local = all.filter((each) => !isRemote(each));
  const counts = { service, local: local.length, remaining, remote: capacityOf(all).remote };
  if (remaining > 0 || local.length === 0) return counts;
  // Caches age from the last withdrawal, and subscribers must have seen the last change.
  const last = local.reduce((a, b) => (b.statusChangedAtMs > a.statusChangedAtMs ? b : a));
  const drained = await awaitConsumers(connection, { ...last, revision: newestOf(local).revision }, signal);
  return { ...counts, remaining: (await stillUp()).length, drained };
}

/** Needs no sync. The remote instances stay until the local ones can carry the traffic, as after any failover. */
export async function endEvacuation(
  { client, connection }: Cluster,
  { name, services: wanted, operatorName, reason }: ReturnOptions,
): Promise<{ patterns: string[]; services: { service: string; healthyLocal: number; remote: number }[] }> {
  const { evacuations, services = [] } = await getRegion(connection, { withServices: true });
  const texts = wanted?.map(patternText);
  const ending = evacuations.filter(
    ({ region, pattern }) => (name ?? region) === region && (texts?.some((each) => matchesText(each, pattern)) ?? true),
  );
  const wider = evacuations.find((each) => !ending.includes(each) && texts?.some((text) => covers(each, text)));
  if (wider) throw refusal(`${wider.pattern} was evacuated as a whole: return it with --services '${wider.pattern}'`);
  const patterns = ending.map(({ pattern }) => pattern);
  if (patterns.length > 0) await setEvacuation(connection, 'end', { patterns, operatorName, reason });
  else if (evacuations.length > 0) throw refusal('no evacuation matches the options: see "quorate region status"');
  const returned = services.filter((path) => ending.some((each) => covers(each, path)));
  const rows = await concurrently(returned, async (service) => {
    const { healthy, remote } = capacityOf(await instancesOf(client.registry, service));
    return { service, healthyLocal: healthy, remote };
  });
  return { patterns, services: rows };
}
