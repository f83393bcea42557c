/** Starts the provider and consumer services, which find each other only through the Consul API. */
import { fileURLToPath } from 'node:url';
import type { Program, Programs } from './programs.js';

export class Services {
  /** @param consul the address of the Consul HTTP API */
  constructor(
    private readonly programs: Programs,
    private readonly python: string,
    private readonly consul: string,
  ) {}

  /** Resolves when the provider has registered itself. */
  async provider(port: number): Promise<Program> {
    const provider = await this.start('provider', port);
    const response = await fetch(`http://127.0.0.1:${port}/register`, {
      method: 'POST',
      body: JSON.stringify({ service_name: 'compute', service_port: port }),
    });
    if (!response.ok) throw new Error(`the provider on port ${port} failed to register: ${await response.text()}`);
    return provider;
  }

  async consumer(port: number): Promise<Consumer> {
    await this.start('consumer', port);
    return new Consumer(`http://127.0.0.1:${port}`);
  }

  /** Resolves when the service is listening. */
  start(service: 'provider' | 'consumer', port: number): Promise<Program> {
    const program = fileURLToPath(new URL(`${service}.py`, import.meta.url));
    return this.programs.start(`${service} ${port}`, [this.python, program, String(port)], / listens on /, {
      CONSUL_HTTP_ADDR: this.consul,
    });
  }
}

export interface Answer {
  readonly result: number;
  /** The ID of the instance that computed the result. */
  readonly provider: string;
}

export class Consumer {
  constructor(readonly url: string) {}

  /** @throws Error with the consumer's response if the request fails */
  async compute(x: number, y: number): Promise<Answer> {
    const response = await fetch(`${this.url}/compute`, { method: 'POST', body: JSON.stringify({ x, y }) });
    if (!response.ok) throw new Error(`${response.status} ${await response.text()}`);
    return (await response.json()) as Answer;
  }

  /** Returns the sorted IDs of the healthy instances that the consumer has discovered. */
  async discover(): Promise<string[]> {
    const response = await fetch(`${this.url}/discover`);
    const { instances } = (await response.json()) as { readonly instances: readonly { readonly id: string }[] };
    return instances.map(({ id }) => id).sort();
  }
}
