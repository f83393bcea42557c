import type { HealthImplementation } from 'grpc-health-check';
import type { Boundary } from '../../base/faults.js';
import { load } from '../../base/load.js';
import type { GrpcServer } from '../../net/grpc/server.js';
import { addLater } from './later-services.js';

/** How often the member's state is looked at for the health service. */
const checkEveryMs = 200;

/** What a member can answer. */
export type Serving = 'everything' | 'stale reads' | 'nothing';

/**
 * `grpc.health.v1.Health`. A service is serving while it can do everything. The whole server ('') is also without a leader, as etcd is: clients that
 * check it would else drop all members at once, and lose their serializable reads.
 */
export class HealthService {
  /** Undefined: nobody has asked yet. */
  private implementation: HealthImplementation | undefined;
  private serving: Serving = 'nothing';
  private timer: NodeJS.Timeout | undefined;

  /** @param look asked now and then; must be cheap */
  constructor(
    private readonly services: readonly string[],
    private readonly look: () => Serving,
    private readonly boundary: Boundary,
  ) {}

  addTo(server: GrpcServer): void {
    const methods = {
      '/grpc.health.v1.Health/Check': 'unary',
      '/grpc.health.v1.Health/List': 'unary',
      '/grpc.health.v1.Health/Watch': 'serverStream',
    } as const;
    addLater(server, methods, (library) => {
      const health = load('grpc-health-check') as typeof import('grpc-health-check');
      this.implementation = new health.HealthImplementation();
      this.tell();
      this.implementation.addToServer(library);
    });
  }

  start(): void {
    this.check();
    this.timer = setInterval(() => void this.boundary.round('serving status', () => this.check()), checkEveryMs);
    this.timer.unref();
  }

  /** Looks at the member's state now and tells those who watch the health service if it changed. */
  check(): void {
    const serving = this.look();
    if (serving === this.serving) return;
    this.serving = serving;
    this.tell();
  }

  private tell(): void {
    const { implementation, serving } = this;
    implementation?.setStatus('', serving === 'nothing' ? 'NOT_SERVING' : 'SERVING');
    for (const name of this.services)
      implementation?.setStatus(name, serving === 'everything' ? 'SERVING' : 'NOT_SERVING');
  }

  stop(): void {
    clearInterval(this.timer);
    this.serving = 'nothing';
    this.tell();
  }
}
