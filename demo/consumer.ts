/**
 * A consumer of the compute service. It gets the provider addresses and the operation from the cluster, and follows
 * changes to both.
 */
import { credentials, type ServiceError, status } from '@grpc/grpc-js';
import type { QuorateClient } from 'quorate';
import { useClient } from 'quorate/grpc';
import { type ComputeClient, compute, type Result, type Task } from './compute.js';
import { property, schema } from './schema.js';

export interface Reply extends Result {
  readonly operation: string;
}

/** The schema of the documents in the namespace `demo`. */
const settings = schema('operation to be multiply or add', (documents) => {
  const operation = property(documents, 'operation');
  return operation === 'multiply' || operation === 'add' ? { operation } : undefined;
});

/** Generous, so that a slow response on a busy host does not count as a failure. */
const deadlineMs = 30_000;

/** Calculations are idempotent, so a call that fails with UNAVAILABLE is retried on another provider. */
const retries = {
  methodConfig: [
    {
      name: [{}],
      retryPolicy: {
        maxAttempts: 5,
        initialBackoff: '0.02s',
        maxBackoff: '0.2s',
        backoffMultiplier: 2,
        retryableStatusCodes: ['UNAVAILABLE'],
      },
    },
  ],
};

export class Consumer {
  private readonly client: ComputeClient;
  private readonly settings;

  constructor(quorate: QuorateClient) {
    this.settings = quorate.config.bind('demo', '', settings);
    useClient(quorate);
    this.client = new compute('quorate:///compute?namespace=demo', credentials.createInsecure(), {
      'grpc.service_config': JSON.stringify(retries),
      // Otherwise grpc-js sends the target to the proxy in `http_proxy`.
      'grpc.enable_http_proxy': 0,
    });
  }

  /** Resolves when the configuration is loaded and a provider is connected. */
  async ready(): Promise<void> {
    await this.settings.ready();
    await new Promise<void>((resolve, reject) =>
      this.client.waitForReady(Date.now() + 30_000, (error) => (error ? reject(error) : resolve())),
    );
  }

  /** Calls a provider with the currently configured operation. */
  async ask(x: number, y: number): Promise<Reply> {
    const task = { x, y, operation: this.settings.current.operation };
    const deadline = Date.now() + deadlineMs;
    try {
      return await this.call(task, deadline);
    } catch (error) {
      // gRPC does not retry once response headers have arrived, and a provider may die before it sends the rest.
      if (!(error instanceof Error) || (error as ServiceError).code !== status.UNAVAILABLE) throw error;
      const reply = await this.call(task, deadline);
      return { ...reply, attempt: reply.attempt + 1 };
    }
  }

  private call(task: Task, deadline: number): Promise<Reply> {
    return new Promise((resolve, reject) =>
      this.client.Calculate(task, { deadline }, (error, result) =>
        error ? reject(error) : resolve({ ...result, operation: task.operation }),
      ),
    );
  }

  close(): void {
    this.client.close();
    this.settings.close();
  }
}
