/** One event's provider processes. Each has instances in every consumer's namespace, on separate ports. */
import assert from 'node:assert/strict';
import type { ChildProcess } from 'node:child_process';
import { connect } from '../../../src/client/index.js';
import { freePort } from '../../../src/testing/index.js';
import { hasEnded, stop } from '../../compat/processes.js';
import type { Cluster, Site } from '../site.js';
import type { Caller } from './caller.js';
import type { Outcome } from './programs/consume.js';
import type { Drained, Loaded, Provided, ProviderCommand, ProviderInput } from './programs/provider.js';

export interface Host {
  readonly ids: readonly string[];
  readonly child: ChildProcess;
  /** Whether its health checks should pass. */
  isHealthy: boolean;
  /** Every value of its document that it has loaded. */
  readonly loaded: readonly Loaded[];
}

interface HostOptions extends Pick<ProviderInput, 'config'> {
  readonly zone?: string;
  readonly listens?: boolean;
}

/** A simulated host for the providers. */
export interface Placement {
  readonly address: string;
  readonly launcher: readonly string[];
}

/** Enough requests to reach every instance twice. */
const sampleSize = 10;
/** The pace of a consumer that only waits for those with longer caches. Its requests are still judged. */
const waitingPauseMs = 1_000;

export class Fleet {
  private readonly hosts: Host[] = [];
  private readonly drains: Drained[] = [];

  constructor(
    private readonly site: Site<Cluster>,
    private readonly token: string,
    private readonly service: string,
    private readonly callers: readonly Caller[],
    private readonly placement?: Placement,
    private readonly pauseMs = 200,
  ) {}

  /** Gives the service a health check, by default at the default interval. */
  async configure(intervalMs?: number | 'no check'): Promise<void> {
    for (const { namespace, protocol, minDrainMs } of this.callers) {
      const check = protocol ? { kind: protocol } : ({ kind: 'http', path: '/ready' } as const);
      await this.site.admin.registry.putService(namespace, this.service, {
        checks: intervalMs === 'no check' ? [] : [{ ...check, intervalMs }],
        minDrainMs,
      });
    }
  }

  /** Starts a host, and waits until its instances have been checked. */
  async start(name: string, count: number, { zone = 'a', listens = true, config }: HostOptions = {}): Promise<Host> {
    const { site, service, token, placement } = this;
    const ids = Array.from({ length: count }, (_, n) => `${name}-${n + 1}`);
    const instances: Provided[] = [];
    for (const { namespace, protocol } of this.callers)
      for (const id of ids)
        instances.push({ namespace, service, id, zone, protocol: protocol ?? 'http', port: await freePort() });
    const loaded: Loaded[] = [];
    const child = await site.run<ProviderInput, Drained | Loaded>(
      new URL('programs/provider.ts', import.meta.url),
      { endpoints: site.cluster.endpoints, token, instances, listens, config, address: placement?.address },
      (message) => ('loaded' in message ? loaded.push(message) : this.drains.push(message)),
      { PATH: process.env.PATH },
      placement?.launcher,
    );
    const host = { ids, child, isHealthy: listens, loaded };
    this.hosts.push(host);
    await this.untilChecked(host);
    return host;
  }

  /** Changes a host's health, and waits until the checks have noticed. */
  async command(host: Host, command: ProviderCommand): Promise<void> {
    host.child.send(command);
    host.isHealthy = command === 'listen' || command === 'healthy';
    await this.untilChecked(host);
  }

  async terminate({ child, ids }: Host): Promise<void> {
    child.kill('SIGTERM');
    await this.observe((caller) => {
      const drains = this.drainsFor(caller).filter(({ id }) => ids.includes(id));
      return drains.length < ids.length ? Infinity : Math.max(...drains.map(({ closesAtMs }) => closesAtMs));
    });
    await this.site.until(`${ids} have stopped`, () => hasEnded(child));
    assert.equal(this.drains.filter(({ id }) => ids.includes(id)).length, ids.length * this.callers.length);
  }

  async kill({ child }: Host): Promise<void> {
    await stop(child, 'SIGKILL');
  }

  /** Returns once every member has applied all earlier writes. DNS responds from a follower's state as it is. */
  async replicate(): Promise<void> {
    for (const endpoint of this.site.cluster.endpoints) {
      const client = connect({ endpoints: [endpoint], token: this.token, timeoutMs: 60_000 });
      // This read is linearizable, and does not wait for the service index.
      await client.config.namespaces().finally(() => client.close());
    }
  }

  /** Starts the requests, and waits until every consumer has had a response. */
  async startTraffic(): Promise<void> {
    const { service, callers, pauseMs } = this;
    for (const caller of callers) caller.send({ service, pauseMs });
    for (const { name, outcomes } of callers) {
      await this.site.until(`${name} calls ${service}`, () => outcomes(service).length > 0);
      const error = outcomes(service)[0]?.error;
      assert(!error, `the first request of ${name} failed: ${error}`);
    }
  }

  async stop(): Promise<void> {
    for (const caller of this.callers) caller.send({ service: this.service });
    await Promise.all(this.hosts.map((host) => this.kill(host)));
  }

  /** Waits until every consumer has finished a sample of requests that started after its given time. */
  async observe(afterMs: (caller: Caller) => number): Promise<void> {
    const { site, service, callers, pauseMs } = this;
    const sample = async (caller: Caller) => {
      const hasSample = () => (caller.outcomes(service).at(-sampleSize)?.startMs ?? 0) > afterMs(caller);
      await site.until(`${caller.name} has sent enough requests`, hasSample);
      caller.send({ service, pauseMs: waitingPauseMs });
    };
    await Promise.all(callers.map(sample));
    for (const caller of callers) caller.send({ service, pauseMs });
  }

  drainsFor({ namespace }: Caller): Drained[] {
    return this.drains.filter((drain) => drain.namespace === namespace);
  }

  /** Returns a consumer's requests. One that started after its instance's drain had ended counts as failed. */
  requestsOf(caller: Caller): Outcome[] {
    const drains = this.drainsFor(caller);
    return caller.outcomes(this.service).map((outcome) => {
      const lateMs = outcome.startMs - (drains.find(({ id }) => id === outcome.by)?.atMs ?? Infinity);
      return lateMs > 0 ? { ...outcome, error: `sent to ${outcome.by} ${lateMs} ms after its drain` } : outcome;
    });
  }

  /** Checks Quorate's claims against the processes. */
  async checkClaims(): Promise<void> {
    const healthy = this.hosts
      .flatMap(({ ids, child, isHealthy }) => (isHealthy && !hasEnded(child) ? ids : []))
      .sort();
    for (const caller of this.callers) {
      const wrong = (await this.listed(caller, 'PASSING')).filter((id) => !healthy.includes(id));
      assert(wrong.length === 0, `${caller.namespace} lists ${wrong} as passing`);
    }
    // On a busy host, a live provider can miss its probes' timeouts for a while.
    for (const host of this.hosts) if (host.isHealthy && !hasEnded(host.child)) await this.untilChecked(host);
    this.checkDrains();
  }

  /** Checks that Quorate has reported every drain as successful. */
  checkDrains(): void {
    assert.deepEqual(
      this.drains.filter(({ isComplete }) => !isComplete),
      [],
    );
  }

  private async untilChecked({ ids, isHealthy }: Host): Promise<void> {
    const health = isHealthy ? 'PASSING' : 'FAILING';
    const isChecked = async (caller: Caller) => {
      const listed = await this.listed(caller, health);
      return ids.every((id) => listed.includes(id));
    };
    // Polling only one namespace at first saves CPU time.
    for (const callers of [this.callers.slice(0, 1), this.callers])
      await this.site.until(`${ids} are ${health}`, async () =>
        (await Promise.all(callers.map(isChecked))).every(Boolean),
      );
  }

  /** Omits the copies of another region's instances. */
  private async listed({ namespace }: Caller, health: string): Promise<string[]> {
    const instances = await this.site.admin.registry.listInstances(namespace, this.service);
    return instances.flatMap((instance) => (instance.health === health && !instance.origin ? instance.id : [])).sort();
  }
}
