/** A client for `/api/v1` that validates every response and event against its schema. */
import { get, type IncomingMessage } from 'node:http';
import { createInterface } from 'node:readline';
import { expect, onTestFinished } from 'vitest';
import { Failure } from '../../src/wire/http/common.js';
import { type Events, events } from '../../src/wire/http/events.js';
import { type Input, type Output, type Route, type RouteName, routes } from '../../src/wire/http/routes.js';
import { requestOf } from './http-request.js';
import { until } from './until.js';

type Headers = Readonly<Record<string, string>>;

export class HttpApi {
  constructor(
    readonly endpoint: string,
    private readonly headers: Headers = {},
  ) {}

  with(headers: Headers): HttpApi {
    return new HttpApi(this.endpoint, { ...this.headers, ...headers });
  }

  as(secret: string): HttpApi {
    return this.with({ authorization: `Bearer ${secret}` });
  }

  send<Name extends RouteName>(name: Name, input: Input<Name>): Promise<Response> {
    const { method, url, body } = requestOf(name, input);
    const headers = { 'content-type': 'application/json', ...this.headers };
    return fetch(`http://${this.endpoint}${url}`, { method, body, headers });
  }

  /** Rejects with the HTTP status and the `Failure` body if the request fails. */
  async call<Name extends RouteName>(name: Name, input: Input<Name>): Promise<Output<Name>> {
    const response = await this.send(name, input);
    const responseBody = await response.json();
    if (!response.ok) throw Object.assign(new Error(), { status: response.status }, Failure.parse(responseBody));
    const { output }: Route = routes[name];
    // Parsing strips unknown fields, so this comparison detects fields that the schema lacks.
    if (typeof output !== 'string') expect(responseBody).toEqual(output.parse(responseBody));
    return responseBody as Output<Name>;
  }

  /** Opens an event stream that stays open until the test ends. */
  events(after?: number): Promise<EventLog> {
    const { url } = requestOf('GET /events', { after });
    return new Promise((resolve, reject) => {
      const request = get(`http://${this.endpoint}${url}`, { headers: this.headers, agent: false }, (response) =>
        resolve(new EventLog(response)),
      );
      request.on('error', reject);
      onTestFinished(() => void request.destroy());
    });
  }
}

export class EventLog {
  lastId = '';
  private readonly unread: { name: string; data: string }[] = [];

  constructor(readonly response: IncomingMessage) {
    let name = '';
    createInterface(response)
      .on('error', () => {})
      .on('line', (line) => {
        const value = line.slice(line.indexOf(' ') + 1);
        if (line.startsWith('event:')) name = value;
        if (line.startsWith('id:')) this.lastId = value;
        if (line.startsWith('data:')) this.unread.push({ name, data: value });
      });
  }

  has(name: keyof Events): boolean {
    return this.unread.some((event) => event.name === name);
  }

  /** Returns the oldest matching event with this name, and discards earlier events with that name. */
  async next<Name extends keyof Events>(name: Name, matches = (_event: Events[Name]) => true): Promise<Events[Name]> {
    for (;;) {
      const found = await until(`a ${name} event arrives`, () => this.unread.find((event) => event.name === name));
      this.unread.splice(this.unread.indexOf(found), 1);
      const event = events[name].parse(JSON.parse(found.data)) as Events[Name];
      if (matches(event)) return event;
    }
  }
}
