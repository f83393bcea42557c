/** A process that uses only `POST /processes/{id}/poll`, as the Python, Go and Java libraries do. */
import { randomUUID } from 'node:crypto';
import { onTestFinished } from 'vitest';
import { Updates } from '../../src/wire/http/processes.js';
import type { Input, Output } from '../../src/wire/http/routes.js';

type Poll = Partial<Input<'POST /processes/{id}/poll'>>;
type Received = Output<'POST /processes/{id}/poll'>;

export class PollingProcess {
  readonly id = randomUUID();
  /** The last update of each name, or undefined before the first. */
  readonly documents = new Map<string, Received['documents'][number] | undefined>();
  readonly services = new Map<string, Received['services'][number] | undefined>();
  private aborter = new AbortController();

  constructor(
    public endpoint: string,
    private readonly consumer: string | object,
    { documents = [], services = [] }: { documents?: string[]; services?: string[] },
    private readonly secret?: string,
  ) {
    for (const name of documents) this.documents.set(name, undefined);
    for (const name of services) this.services.set(name, undefined);
    onTestFinished(() => this.hangUp());
  }

  valueOf(name: string): string | undefined {
    const value = this.documents.get(name)?.value;
    return value === undefined ? undefined : Buffer.from(value, 'base64').toString();
  }

  idsOf(name: string): string[] | undefined {
    return this.services
      .get(name)
      ?.instances?.map(({ id }) => id)
      .sort();
  }

  /** Sends a poll without taking its updates, as if the response were lost. Rejects with the error's body. */
  async send(fields: Poll = {}, state: object = {}): Promise<Received> {
    const consumer = typeof this.consumer === 'string' ? this.consumer : JSON.stringify(this.consumer);
    const documents = [...this.documents].map(([name, last]) => ({ name, tag: last?.tag, ...state }));
    const services = [...this.services].map(([name, last]) => ({ name, tag: last?.tag }));
    return Updates.parse(await this.post('poll', { consumer, documents, services, ...fields }));
  }

  /** @param state is added to the report of each document */
  async poll(fields?: Poll, state?: object): Promise<Received> {
    const received = await this.send(fields, state);
    for (const update of received.documents) this.documents.set(update.name, update);
    for (const update of received.services) this.services.set(update.name, update);
    return received;
  }

  /** Polls until it has confirmed everything. */
  async sync(): Promise<void> {
    for (;;) {
      const { documents, services } = await this.poll();
      if (documents.length + services.length === 0) return;
    }
  }

  wake(): Promise<unknown> {
    return this.post('wake', {});
  }

  hangUp(): void {
    this.aborter.abort();
    this.aborter = new AbortController();
  }

  private async post(action: string, body: object): Promise<unknown> {
    const response = await fetch(`http://${this.endpoint}/api/v1/processes/${this.id}/${action}`, {
      method: 'POST',
      body: JSON.stringify(body),
      headers: this.secret ? { authorization: `Bearer ${this.secret}` } : {},
      signal: this.aborter.signal,
    });
    const json = await response.json();
    if (!response.ok) throw Object.assign(new Error(), json);
    return json;
  }
}
