/** A registered service for one test, whose instances are gRPC servers that respond with their names. */
import { onTestFinished } from 'vitest';
import type { InstanceData, QuorateClient, ServiceSettings } from '../../../../src/client/index.js';
import { Provider } from '../../../client/grpc/providers.js';

let services = 0;

export class Service {
  readonly name = `web-${++services}`;

  constructor(
    private readonly admin: QuorateClient,
    readonly namespace = 'prod',
  ) {}

  /** The name that clients dial. */
  get target(): string {
    return `${this.name}.${this.namespace}`;
  }

  /** Starts and registers an instance. */
  async add(id: string, more: Partial<InstanceData> = {}): Promise<Provider> {
    const provider = await Provider.start(id);
    onTestFinished(() => provider.kill());
    await this.register(id, { port: provider.port, ...more });
    return provider;
  }

  async register(id: string, more: Partial<InstanceData> & { port: number }): Promise<void> {
    await this.admin.registry.grant({ ...this.ref(id), address: '127.0.0.1', ...more }, { ttlMs: 3_600_000 });
  }

  async configure(settings: ServiceSettings): Promise<void> {
    await this.admin.registry.putService(this.namespace, this.name, settings);
  }

  ref(id: string) {
    return { namespace: this.namespace, service: this.name, id };
  }
}
