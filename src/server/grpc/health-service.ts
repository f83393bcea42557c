import type { HealthImplementation } from 'grpc-health-check';
import type { Boundary } from '../../base/faults.js';
import { load } from '../../base/load.js';
import type { GrpcServer } from '../../net/grpc/server.js';
import { addLazily } from './lazy-services.js';

/** Interval at which the health service polls the member's state. */
const checkEveryMs = 200;

/** The requests that a member can currently serve. */
export type Serving = 'everything' | 'stale reads' | 'nothing';

/**
 * Implements `grpc.health.v1.Health`. A named service is SERVING only while the member is fully available. The server
 * as a whole ('') stays SERVING without a leader, as in etcd. Otherwise health-checking clients would drop all members
 * at once and lose serializable reads.
 */
export class HealthService {
  readonly waitsUntilCurrent = false;
  /** Undefined until the first health request loads the package. */
  private implementation: HealthImplementation | undefined;
  private serving: Serving = 'nothing';
  private timer: NodeJS.Timeout | undefined;

  /** @param poll called periodically; must be cheap */
  constructor(
    private readonly services: readonly string[],
    private readonly poll: () => Serving,
    private readonly boundary: Boundary,
  ) {}

  addTo(server: GrpcServer): void {
    const methods = {
      '/grpc.health.v1.Health/Check': 'unary',
      '/grpc.health.v1.Health/List': 'unary',
      '/grpc.health.v1.Health/Watch': 'serverStream',
    } as const;
    addLazily(server, methods, (library) => {
      const health = load('grpc-health-check') as typeof import('grpc-health-check');
      this.implementation = new health.HealthImplementation();
      this.publishStatus();
      this.implementation.addToServer(library);
    });
  }

  start(): void {
    this.check();
    this.timer = setInterval(() => void this.boundary.round('serving status', () => this.check()), checkEveryMs);
    this.timer.unref();
  }

  /** Polls the member's state now and notifies health watchers if it has changed. */
  check(): void {
    const serving = this.poll();
    if (serving === this.serving) return;
    this.serving = serving;
    this.publishStatus();
  }

  private publishStatus(): void {
    const { implementation, serving } = this;
    implementation?.setStatus('', serving === 'nothing' ? 'NOT_SERVING' : 'SERVING');
    for (const name of this.services)
      implementation?.setStatus(name, serving === 'everything' ? 'SERVING' : 'NOT_SERVING');
  }

  stop(): void {
    clearInterval(this.timer);
    this.serving = 'nothing';
    this.publishStatus();
  }
}
