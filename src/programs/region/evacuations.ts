/**
 * The sync's part in an evacuation: it checks that the source can serve, lists the copies, and reports its verdict.
 *
 * A request is stored before the sync reads the source's requests. Of two regions that evacuate at once, at least one
 * therefore sees the other's, and refuses.
 */
import { isDeepStrictEqual } from 'node:util';
import { concurrently } from '../../base/async/concurrently.js';
import { pause } from '../../base/async/timers.js';
import { errorMessage } from '../../base/thrown.js';
import type { CallOptions } from '../../client/options.js';
import type { RegistryClient } from '../../client/registry/registry.js';
import { covers, type Evacuation } from '../../core/model/evacuation.js';
import { namespacesOf, parsePattern } from '../../core/model/service-pattern.js';
import type { RegionContext } from './context.js';
import { offerOf } from './failover-rule.js';
import { getRegion } from './region-client.js';
import { ready, type Verdicts } from './replica-report.js';

export interface EvacuationHooks {
  /** Returns true if every instance that the source offers has its copy. */
  hasAllCopies(path: string): boolean;
  /** Called when `stageOf` may have changed. */
  onChange(): void;
  onVerdict(): void;
}

/** The services of one request, as `namespace/service`, and why some of them cannot move. */
interface Check {
  readonly services: readonly string[];
  readonly obstacles: readonly string[];
}

export type EvacuationStage = 'requested' | 'started';

export class Evacuations {
  verdicts: Verdicts = new Map();
  /** By the revision of the request. */
  private checks = new Map<number, Check>();
  private known: Readonly<Record<'accepted' | 'atSource', readonly Evacuation[]>> = { accepted: [], atSource: [] };

  constructor(
    private readonly context: RegionContext,
    private readonly sourceRegistry: RegistryClient,
    private readonly hooks: EvacuationHooks,
  ) {}

  /** Returns undefined unless an evacuation needs the service's copies. */
  stageOf(path: string): EvacuationStage | undefined {
    const { accepted, atSource } = this.known;
    const own = accepted.filter((each) => covers(each, path));
    // A restore can leave both regions evacuated. They must not pass the traffic back and forth.
    if (own.length === 0 || atSource.some((each) => each.started && covers(each, path))) return undefined;
    return own.every(({ started }) => started) ? 'started' : 'requested';
  }

  /** Runs until the signal is aborted. */
  async run(): Promise<void> {
    const { signal, timing, metrics, log } = this.context;
    while (!signal.aborted) {
      await this.poll({ signal, timeoutMs: timing.requestMs }).catch((error: unknown) => {
        if (signal.aborted) return;
        metrics.errors++;
        log.debug({ error: errorMessage(error) }, 'failed to read the evacuations; retrying');
      });
      await pause(timing.evacuationMs, signal);
    }
  }

  private async poll(call: CallOptions): Promise<void> {
    const { connection, source, origin } = this.context;
    const own = (await getRegion(connection, call)).evacuations.filter(({ region }) => region === origin.name);
    const atSource = own.length > 0 ? (await getRegion(source, call)).evacuations : [];
    const checks = new Map<number, Check>();
    for (const { started, revision } of own) {
      if (started || checks.has(revision)) continue;
      const request = own.filter((each) => each.revision === revision);
      checks.set(revision, this.checks.get(revision) ?? (await this.check(request, atSource, call)));
    }
    this.checks = checks;
    const accepted = own.filter(({ started, revision }) => started || checks.get(revision)?.obstacles.length === 0);
    if (!isDeepStrictEqual(this.known, { accepted, atSource })) {
      this.known = { accepted, atSource };
      this.hooks.onChange();
    }
    this.judge();
  }

  private judge(): void {
    const verdicts = new Map<number, string>();
    for (const [revision, { services, obstacles }] of this.checks) {
      if (obstacles.length > 0) verdicts.set(revision, obstacles.join('; '));
      else if (services.every((path) => this.hooks.hasAllCopies(path))) verdicts.set(revision, ready);
    }
    if (isDeepStrictEqual(verdicts, this.verdicts)) return;
    this.verdicts = verdicts;
    this.hooks.onVerdict();
  }

  /** Starts from the local services, because the sync follows only those that the source has. */
  private async check(
    request: readonly Evacuation[],
    atSource: readonly Evacuation[],
    call: CallOptions,
  ): Promise<Check> {
    const services: string[] = [];
    const obstacles: string[] = [];
    for (const namespace of namespacesOf(request.flatMap(({ pattern }) => parsePattern(pattern) ?? []))) {
      await concurrently(await this.context.registry.listServices(namespace, call), async ({ name, up }) => {
        const path = `${namespace}/${name}`;
        if (up === 0 || !request.some((each) => covers(each, path))) return;
        const isMutual = atSource.some((each) => covers(each, path));
        const obstacle = isMutual ? 'it is being evacuated there too' : await this.obstacleOf(namespace, name, call);
        services.push(path);
        if (obstacle) obstacles.push(`${path}: ${obstacle}`);
      });
    }
    return { services, obstacles: obstacles.sort() };
  }

  private async obstacleOf(namespace: string, service: string, call: CallOptions): Promise<string | undefined> {
    const [instances, { guard, routing }, { minUsable = 0 }] = await Promise.all([
      this.sourceRegistry.listInstances(namespace, service, call),
      this.sourceRegistry.getService(namespace, service, call),
      this.context.registry.getService(namespace, service, call),
    ]);
    const { weights, obstacle } = offerOf(instances, { guard, split: routing?.split ?? [] });
    if (obstacle || weights.size >= minUsable) return obstacle;
    return `it has ${weights.size} of the ${minUsable} usable instances that --min-usable requires`;
  }
}
